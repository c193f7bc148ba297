//! The steps of the fetch process: prepare a workspace, let the downloader fill it, and place the result.

mod downloader;
mod lend;
mod workspace;

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;

use workspace::Workspace;

use crate::download::Assignment;
use crate::error::{FetchError, Refusal};
use crate::gcs;
use crate::place::{Destination, Folder};
use crate::request::Order;
use crate::source::{self, Kind, Source};

pub(crate) fn fetch(order: &Order) -> Result<(), FetchError> {
    let request = &order.request;
    let source = source::read(&request.source, &request.options, request.mode)?;
    if source.kind == Kind::File && order.isolation.file_source_dirs.is_empty() {
        return Err(Refusal::FileSourcesOff.into());
    }
    let destination = Destination::of(request)?;
    // Remove leftovers of an earlier attempt, which would be mistaken for this download.
    match fs::remove_dir_all(&request.scratch) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error.into()),
        _ => DirBuilder::new().recursive(true).mode(0o700).create(&request.scratch)?,
    }
    let outcome = carry_out(order, &source, &destination);
    // What stays is removed by the next attempt, or with the allocation.
    let _ = fs::remove_dir_all(&request.scratch);
    outcome
}

fn carry_out(order: &Order, source: &Source, destination: &Destination<'_>) -> Result<(), FetchError> {
    let workspace = Workspace::make(&order.request.scratch, source.kind)?;
    let folder = Folder::open(&workspace.site.path)?;
    let mut variables = lend::files(&workspace.site, source, &order.isolation)?;
    if source.kind == Kind::Gcs {
        variables.extend(gcs::new_token(order)?.map(|token| (gcs::TOKEN_VARIABLE, token.into())));
    }
    lend::hand_over(&workspace.site.path)?;
    let assignment = Assignment { order: order.clone(), site: workspace.site.clone(), kind: source.kind };
    let product = downloader::run(&assignment, variables)?;
    destination.place(folder, &product)
}
