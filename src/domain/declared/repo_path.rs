//! Paths in a repository. They have `/` between their segments, and the top is the empty path.

/// Returns the path of `relative` from `dir`, unless it leaves the repository.
pub(crate) fn join(dir: &str, relative: &str) -> Option<String> {
    let mut parts = Vec::new();
    for part in dir.split('/').chain(relative.split('/')) {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop()?;
            }
            part => parts.push(part),
        }
    }
    Some(parts.join("/"))
}

/// Returns a path relative to `dir`, if it is below it.
pub(crate) fn inside<'a>(dir: &str, path: &'a str) -> Option<&'a str> {
    match dir {
        "" => Some(path),
        dir => path.strip_prefix(dir)?.strip_prefix('/'),
    }
}

/// Whether a path is `dir` or below it.
pub(crate) fn is_within(dir: &str, path: &str) -> bool {
    path == dir || inside(dir, path).is_some()
}

/// Returns the directory and the last segment of a path.
pub(crate) fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

/// Returns the directory of a path.
pub(crate) fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(dir, _)| dir)
}

/// Returns the last segment of a path.
pub(crate) fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

/// Returns the way from `dir` to a path. It ends with the path's name, also if that is `dir` itself.
pub(crate) fn relative(dir: &str, path: &str) -> String {
    let (parent, name) = split(path);
    let way = pathdiff::diff_paths(parent, dir).unwrap_or_else(|| parent.into());
    way.join(name).to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_way_to_a_path_ends_with_its_name() {
        for (dir, path, expected) in [
            ("", "a/b", "a/b"),
            ("a", "a/b/c", "b/c"),
            ("a/b", "a/c", "../c"),
            ("a/b", "c", "../../c"),
            ("a/b", "a/b", "../b"),
        ] {
            assert_eq!(relative(dir, path), expected);
        }
    }
}
