# shellcheck shell=bash
# The wait of the functions beside this file. Its pauses are those of tests/rig/wait.py, and a block's limit ends it.

# eventually COMMAND...: repeats the command until it succeeds.
eventually() {
    local pause_ms=10
    until "$@"; do
        sleep "${pause_ms}e-3"
        pause_ms=$((pause_ms * 3 / 2 > 500 ? 500 : pause_ms * 3 / 2))
    done
}
