# Everything that has a name of its own.

default: test

demo:
    cargo run --release -- demo

test:
    cargo test --workspace

ci:
    bash .ci/run

# For as many minutes as it is told; CONTRIBUTING.md says when.
soak minutes='60':
    bash .ci/soak {{minutes}}

# The same requests and command lines for Nomad and for Drover; docs/compatibility.md has the options.
compare *arguments:
    cargo build --bin drover
    python3 tests/compare/compare.py {{arguments}}

# What is shipped and measured. The other builds take half as long.
dist *arguments:
    deploy/dist {{arguments}}

image:
    deploy/docker/build-image

bench:
    deploy/dist -p drover -p bench
    target/dist/bench suite --bin target/dist/drover
