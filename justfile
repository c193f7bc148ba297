# Shortcuts for common tasks.

default: test

demo:
    deploy/demo

test *arguments:
    tests/run {{arguments}}

ci:
    bash .ci/run

# The long checks; CONTRIBUTING.md says when to run them.
soak minutes='60' *stages:
    bash .ci/soak {{minutes}} {{stages}}

# The same requests and command lines for Nomad and for Drover; docs/internals/comparing.md has the options.
compare *arguments:
    deploy/quick-build
    python3 tests/compare/compare.py {{arguments}}

# The same tasks on a node of Nomad and of Drover.
compare-nodes *arguments:
    deploy/quick-build
    python3 -B tests/compare/nodes.py {{arguments}}

# The packages and the tarball of a release, in target/package.
package *arguments:
    deploy/package {{arguments}}

# The shell blocks of the README and the guides, or of the pages that are named.
manual *pages:
    cargo build --workspace --bins
    python3 -B tests/manual/run.py target/debug/drover {{pages}}

# The manual with a search, in target/book.
book *directory:
    deploy/book {{directory}}

image:
    deploy/docker/build-image

# The benchmark suite; `--nomad PATH` compares.
bench *arguments:
    cargo build --release -p drover -p bench
    target/release/bench suite --bin target/release/drover {{arguments}}

# Measures all that the page of benchmarks shows, and writes it there.
figures *arguments: (bench '--nomad "$(command -v nomad)" --pictures docs/internals/pictures --page docs/internals/benchmarks.md' arguments)
