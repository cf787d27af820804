# Runs and times the stages of .ci/run. Source it from bash, in the project's root.

LOGS=$PWD/target/ci
RESULTS=$LOGS/results

start_results() {
    rm -rf "$LOGS"
    mkdir -p "$LOGS"
    : >"$RESULTS"
}

# Usage: stages NAME...
# Runs the functions stage_NAME one after the other, and records how each ended. Stages may run side by
# side, so the output of each is printed at its end. Do not call this as a condition, which would turn
# off `set -e` inside the stages.
stages() {
    local name started result
    for name; do
        echo "== $name started; its output goes to target/ci/$name.log"
        started=$SECONDS
        timed "$name" 2>"$LOGS/$name.time" &
        wait $! && result=passed || result=FAILED
        [ "$result" = passed ] && grep -q '^SKIPPED the real' "$LOGS/$name.log" && result=skipped
        [ "$result" = passed ] && grep -q '^OUT OF TIME' "$LOGS/$name.log" && result=unfinished
        echo "$name $result $started $(cat "$LOGS/$name.time")" >>"$RESULTS"
        printf '== %s %s\n%s\n' "$name" "$result" "$(cat "$LOGS/$name.log")"
    done
}

# Runs one stage, and prints its elapsed, user and system seconds, also if it fails.
timed() {
    local TIMEFORMAT='%0R %0U %0S'
    set +e
    time { (set -e && unless_late "stage_$1") </dev/null &>"$LOGS/$1.log"; }
}

# Usage: unless_late COMMAND
unless_late() {
    if [ -n "${REDBUTTON_DEADLINE:-}" ] && ((EPOCHSECONDS >= REDBUTTON_DEADLINE)); then
        echo "OUT OF TIME: the stage has not run"
    else
        "$1"
    fi
}

has_passed() {
    grep -q "^$1 passed " "$RESULTS"
}

all_passed() {
    # A stage that was killed has a log, but no result.
    local logs=("$LOGS"/*.log)
    [ "$(grep -vc FAILED "$RESULTS")" = "${#logs[@]}" ]
}

print_results() {
    local name result started took user system
    local row='%-8s %-10s %6s %6s %6s\n'
    while read -r name _; do
        if [ "$name" = test ]; then
            test_times test | awk '$1 > 10' | print_times "Tests of the first tier that took over ten seconds:"
        else
            test_times "$name" | awk 'NR <= 10' | print_times "The slowest tests of $name:"
        fi
    done <"$RESULTS"
    print_failures
    printf "\n$row" stage result start time CPU
    sort -n -k3 "$RESULTS" | while read -r name result started took user system; do
        printf "$row" "$name" "$result" "$(clock "$started")" "$(clock "$took")" "$(clock $((user + system)))"
    done
    printf "$row" total "" "" "$(clock "$SECONDS")" ""
}

# Prints the seconds and the name of each test of a stage, slowest first.
test_times() {
    sed -En 's/^test ([^ ]+) .* <([0-9.]+)s>$/\2 \1/p' "$LOGS/$1.log" | sort -rn
}

print_times() {
    awk -v title="$1" 'NR == 1 { print "\n" title } { printf "%5.0f s  %s\n", $1, $2 }'
}

# Repeats the start of each panic in a failed stage, because a CI server may keep only the end of the output.
print_failures() {
    local name result
    while read -r name result _; do
        [ "$result" = FAILED ] || continue
        printf '\nThe failures of %s:\n' "$name"
        { grep -A3 -e ' panicked at ' -e '^HUNG' "$LOGS/$name.log" || tail -n 20 "$LOGS/$name.log"; } | cut -c1-400
    done <"$RESULTS"
}

# Prints seconds as MINUTES:SECONDS.
clock() {
    printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}
