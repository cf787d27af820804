//! Joins the TOML files of each bundled catalog, so that a new file needs no change to the code.

use std::{env, fs, io, path::Path};

fn main() -> io::Result<()> {
    join("assets/commands", "commands.toml")?;
    join("assets/runbooks", "runbooks.toml")
}

/// Writes the TOML files of `folder`, in the order of their names, to `name` in `OUT_DIR`.
fn join(folder: &str, name: &str) -> io::Result<()> {
    println!("cargo::rerun-if-changed={folder}");
    let paths = fs::read_dir(folder)?.map(|entry| Ok(entry?.path()));
    let mut paths = paths.collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| path.extension().is_some_and(|ext| ext == "toml"));
    paths.sort();
    let text = paths.iter().map(fs::read_to_string);
    let text = text.collect::<io::Result<String>>()?;
    let out_dir = env::var("OUT_DIR").map_err(io::Error::other)?;
    fs::write(Path::new(&out_dir).join(name), text)
}
