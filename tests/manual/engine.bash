# shellcheck shell=bash
# A Docker engine inside a page's namespaces, which ends with them. The machine's engine would publish ports in another
# network than the page's, and may have an image of the user's under the name that the pages show.

engine_answers_or_has_ended() { docker version >/dev/null 2>&1 || ! kill -0 "$engine"; }

# start_engine CHECKOUT: starts it at DOCKER_HOST, and gives it the image busybox:1.
start_engine() {
    local files=$TMPDIR/engine
    # This hides the machine's containerd, which the engine would otherwise use.
    mount -t tmpfs none /run || return
    mkdir "$files" && echo '{}' >"$files/daemon.json"
    # vfs works on every file system, and the image is one small file.
    dockerd --config-file "$files/daemon.json" --host "$DOCKER_HOST" --data-root "$files/data" --storage-driver vfs \
        --exec-opt native.cgroupdriver=cgroupfs >"$HOME/engine.log" 2>&1 &
    engine=$!
    disown
    eventually engine_answers_or_has_ended
    "$1/tests/fixtures/busybox-image" busybox:1 || ! cat "$HOME/engine.log"
}
