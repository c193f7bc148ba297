//! The web interface on a real cluster: over plain HTTP, and in headless Chromium where `chromedriver` is installed.
//!
//! `DROVER_UI_PICTURES=DIR` adds the walk through every page in both themes and sizes, and saves a picture of each.
//! With `DROVER_GOLDEN=write` as well, it renews the pictures of docs/guides/web-interface.md.

mod access;
mod busy;
mod contrast;
mod every_field;
pub(crate) mod hosts;
mod many_nodes;
mod multiregion;
mod overview;
mod pages;
mod regions;
mod site;
mod story;
mod visitor;
mod walk;
