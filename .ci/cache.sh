# What the checks keep in the user's cache folder. Source it from bash.

CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/redbutton-ci
UNUSED_DAYS=30

# Usage: INPUTS | cache_entry NAME
# Prints the folder of an entry. Its name has a digest of the system and of all that it depends on.
cache_entry() {
    echo "$CACHE/$1-$({ uname -sm; grep -s ^VERSION /etc/os-release || true; cat; } | sha256sum | cut -c1-12)"
}

# Usage: fill FOLDER COMMAND...
# Runs a command that creates an entry, unless the entry is complete. What an interrupted run left is
# removed, and a second run waits for the first. Do not call this as a condition, which would turn off
# `set -e` inside the command.
fill() (
    set -e
    mkdir -p "$CACHE"
    exec 9>"$1.lock"
    flock 9
    if ! is_filled "$1"; then
        rm -rf "$1"
        "${@:2}" 9>&-
    fi
    touch "$1/.complete"
)

is_filled() {
    [ -e "$1/.complete" ]
}

# Every use of an entry touches its lock.
prune_cache() {
    local lock
    mkdir -p "$CACHE"
    find "$CACHE" -maxdepth 1 -name '*.lock' -mtime "+$UNUSED_DAYS" | while read -r lock; do
        rm -rf "${lock%.lock}/.complete" "${lock%.lock}" "$lock"
    done
}
