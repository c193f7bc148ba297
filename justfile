# Shortcuts for common tasks.

default: test

demo:
    deploy/demo

test *arguments:
    tests/run {{arguments}}

ci:
    bash .ci/run

# The searches that have not passed on this commit; `just soak 20` works for 20 minutes, and `just soak gate` runs the gate.
soak *arguments:
    bash .ci/soak {{arguments}}

# The example shop in chores and accidents; contributing/game-day.md has the options.
game-day *arguments:
    #!/usr/bin/env bash
    . .ci/tools && packages && can_play_game_day && drover=$(deploy/quick-build) &&
        python3 -B tests/game-day/run.py "$drover" {{arguments}}

# The same requests and command lines for Nomad and for Drover; contributing/comparing.md has the options.
compare *arguments:
    deploy/quick-build
    python3 tests/compare/compare.py {{arguments}}

# The same tasks on a node of Nomad and of Drover.
compare-nodes *arguments:
    deploy/quick-build
    python3 -B tests/compare/nodes.py {{arguments}}

# Each field of each write, for Nomad and for Drover, in two namespaces and two regions.
compare-writes *arguments:
    deploy/quick-build
    python3 -B tests/compare/write_fields.py {{arguments}}

# The packages and the tarball of a release, in target/package.
package *arguments:
    deploy/package {{arguments}}

# All files of a release, in target/releases; contributing/releases.md has the steps.
release *arguments:
    deploy/release {{arguments}}

# The shell blocks of the README and the guides, or of the pages that are named.
manual *pages:
    cargo build --workspace --locked --bin drover --bin chaos
    python3 -B tests/manual/run.py target/debug/drover {{pages}}

# The manual with a search, in target/book.
book *directory:
    deploy/book {{directory}}

image:
    deploy/docker/build-image

# The benchmark suite, on the build of the packages; `--nomad PATH` compares.
bench *arguments:
    cargo build --profile dist --locked
    cargo build --release --locked --package drover --package bench --bin bench
    target/release/bench suite --bin target/dist/drover {{arguments}}

# The instructions of a registration, a read and an allocation; contributing/costs.md says how to record a change.
instructions:
    cargo build --release --locked --package drover --package instructions --bin instructions
    target/release/instructions target/instructions

# Measures all that the page of benchmarks shows, and writes it there.
figures *arguments: (bench '--nomad "$(command -v nomad)" --pictures docs/internals/pictures --page docs/internals/benchmarks.md' arguments)
