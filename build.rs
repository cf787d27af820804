//! Joins the TOML files of each bundled catalog, so that a new file needs no change to the code, and
//! generates a constant for each runbook and cause. For a release, it also chooses the linker's options.

use std::{collections::BTreeSet, env, fs, io, path::Path, process::Command};

/// Options that make the program smaller, also in memory: packed relocations need glibc 2.36, and
/// merging identical functions needs a linker such as LLD.
const LINKER_OPTIONS: [&str; 2] = ["-Wl,-z,pack-relative-relocs", "-Wl,--icf=all"];

fn main() -> io::Result<()> {
    if variable("PROFILE")? == "release" && variable("TARGET")? == variable("HOST")? {
        write("order.ld", &function_order()?)?;
        let script = format!("-T{}/order.ld", variable("OUT_DIR")?);
        for option in LINKER_OPTIONS.into_iter().chain([script.as_str()]) {
            if is_supported(option)? {
                println!("cargo::rustc-link-arg-bins={option}");
            }
        }
    }
    let runbooks = join("assets/runbooks")?;
    write("causes.rs", &constants(&runbooks))?;
    write("runbooks.toml", &runbooks)?;
    write("commands.toml", &join("assets/commands")?)
}

/// Returns a linker script that groups this crate's functions by module. Linux maps code in blocks, so a
/// module that does not run, such as the lab, stays out of memory only if its functions lie together.
fn function_order() -> io::Result<String> {
    // A symbol has the path of its module, with the length of each name before it.
    let mut patterns = Vec::new();
    for layer in folders(Path::new("src"))? {
        let path = format!("redbutton{}{layer}", layer.len());
        let modules = folders(&Path::new("src").join(layer))?.into_iter();
        patterns.extend(modules.map(|module| format!("{path}{}{module}", module.len())));
        patterns.push(path);
    }
    patterns.push("redbutton".into());
    let groups = patterns.iter().map(|path| format!("*(.text.*{path}*)"));
    let groups = Vec::from_iter(groups).join(" ");
    Ok(format!(
        "SECTIONS {{ .text.grouped : {{ {groups} }} }} INSERT AFTER .text;"
    ))
}

/// Returns the names of the folders in `parent`.
fn folders(parent: &Path) -> io::Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();
    for entry in fs::read_dir(parent)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            names.insert(entry.file_name().to_string_lossy().into_owned());
        }
    }
    Ok(names)
}

/// Whether an empty program can be linked with an option, and then runs.
fn is_supported(option: &str) -> io::Result<bool> {
    write("empty.rs", "fn main() {}")?;
    let program = Path::new(&variable("OUT_DIR")?).join("empty");
    let mut rustc = Command::new(variable("RUSTC")?);
    rustc
        .args(variable("CARGO_ENCODED_RUSTFLAGS")?.split_terminator('\x1f'))
        .args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")))
        .arg(format!("-Clink-arg={option}"))
        .arg(program.with_extension("rs"))
        .arg("-o")
        .arg(&program);
    let succeeds =
        |mut command: Command| command.output().is_ok_and(|output| output.status.success());
    Ok(succeeds(rustc) && succeeds(Command::new(program)))
}

/// Returns the TOML files of `folder`, in the order of their names.
fn join(folder: &str) -> io::Result<String> {
    println!("cargo::rerun-if-changed={folder}");
    let paths = fs::read_dir(folder)?.map(|entry| Ok(entry?.path()));
    let mut paths = paths.collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| path.extension().is_some_and(|ext| ext == "toml"));
    paths.sort();
    paths.iter().map(fs::read_to_string).collect()
}

/// Returns Rust source with a constant for each `id` and `cause` in the runbooks.
fn constants(runbooks: &str) -> String {
    let ids = runbooks.lines().filter_map(|line| {
        let (key, value) = line.split_once(" = \"")?;
        matches!(key, "id" | "cause").then(|| value.split('"').next())?
    });
    let constant = |id: &str| {
        let name = id.to_uppercase().replace('-', "_");
        format!("pub(crate) const {name}: &str = {id:?};\n")
    };
    BTreeSet::from_iter(ids).into_iter().map(constant).collect()
}

fn write(name: &str, text: &str) -> io::Result<()> {
    fs::write(Path::new(&variable("OUT_DIR")?).join(name), text)
}

/// Returns an environment variable that Cargo sets.
fn variable(name: &str) -> io::Result<String> {
    env::var(name).map_err(io::Error::other)
}
