# shellcheck shell=bash
# Checks that the web interface shows a failed backup, as docs/operate/backups.md says.

at_the_end() {
    mv backups earlier && touch backups || return
    until curl -s http://127.0.0.1:4646/ui/jobs | grep 'The last scheduled backup failed: cannot write'; do sleep 1; done
    kill "${agent:?}"
    wait
}
