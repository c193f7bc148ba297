//! Compiles the protobuf services with protox, so that no protoc has to be installed.

use std::error::Error;

fn main() -> Result<(), Box<dyn Error>> {
    let files =
        ["drover/v1/raft.proto", "drover/v1/server.proto", "drover/v1/node.proto", "drover/v1/region.proto"];
    for file in files {
        println!("cargo:rerun-if-changed={file}");
    }
    let descriptors = protox::compile(files, ["."])?;
    let path = format!("{}/descriptors.bin", std::env::var("OUT_DIR")?);
    std::fs::write(path, protox::prost::Message::encode_to_vec(&descriptors))?;
    tonic_prost_build::configure().bytes(".").codec_path("crate::codec::Codec").compile_fds(descriptors)?;
    // No agent serves these, so they are not among the descriptors.
    let csi = "csi/v1/csi.proto";
    println!("cargo:rerun-if-changed={csi}");
    let builder = tonic_prost_build::configure().btree_map(".").codec_path("crate::codec::Codec");
    builder.compile_fds(protox::compile([csi], ["."])?)?;
    Ok(())
}
