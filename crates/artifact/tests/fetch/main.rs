//! Runs the fetch process as the agent does, against files, repositories and loopback servers that the tests make.

#![expect(clippy::unwrap_used, reason = "a test that cannot set itself up fails")]

mod archives;
mod entries;
mod file_sources;
mod gcs;
mod git;
mod http;
mod node;
mod packed;
mod placing;
mod privileges;
mod repository;
mod s3;
mod server;
mod ssh;
mod umask;
