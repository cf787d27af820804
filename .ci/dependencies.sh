# Copies built dependencies between target and the cache. Source it from bash, in the project's root.
# This crate's own files are never kept: Cargo would judge them by the file times of another clone.

# Usage: dependencies_entry FOLDER, which is that of a profile under target.
dependencies_entry() {
    {
        rustc -vV
        "${CC:-cc}" --version
        echo "${CARGO_HOME:-}" "${RUSTFLAGS:-}" "${CFLAGS:-}"
        cat Cargo.toml Cargo.lock .cargo/config.toml
    } | cache_entry "cargo-$1"
}

# Usage: restore_dependencies FOLDER. One that exists is left as it is.
restore_dependencies() {
    local entry
    entry=$(dependencies_entry "$1")
    if [ ! -e "target/$1" ] && is_filled "$entry"; then
        touch "$entry.lock"
        rm -rf "target/$1.partial"
        cp -a "$entry" "target/$1.partial"
        mv "target/$1.partial" "target/$1"
        echo "== the dependencies in target/$1 come from the cache"
    fi
}

# Usage: save_dependencies FOLDER
save_dependencies() {
    local entry
    entry=$(dependencies_entry "$1")
    fill "$entry" copy_dependencies "target/$1" "$entry"
}

# Usage: copy_dependencies FROM TO
copy_dependencies() {
    mkdir "$2"
    # The default format rounds the file times, which Cargo compares.
    tar -C "$1" --format=posix --anchored --exclude=build/redbutton -cf - build | tar -C "$2" -xf -
}
