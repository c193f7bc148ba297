//! The pages that a server shows in the name of another region. They take nothing from its own snapshot.

use maud::html;

use crate::part::text::shortened;
use crate::regions::link_in;
use crate::{Absence, Context, Page};

/// Says why the chosen region gave no page. If it was not asked, a sign-in has failed, and the form is shown again.
pub(crate) fn page(cx: &Context) -> Page {
    let Some(absence) = cx.regions.absence else { return super::settings::sign_in(cx) };
    let region = shortened(cx.region(), 64);
    let (status, title, reason) = match absence {
        Absence::Unknown => (404, "Unknown region", format!("There is no region “{region}”.")),
        Absence::Unreachable => (502, "Region unreachable", format!("No server of region {region} answers.")),
        Absence::OutcomeUnknown => (
            502,
            "Region unreachable",
            format!("Region {region} has stopped answering. It may have carried out your action before."),
        ),
    };
    let body = html! {
        section.card {
            p { (reason) }
            p.actions {
                @if absence != Absence::Unknown { a.button href=(cx.url.with(&[])) { "Try again" } }
                @for other in cx.regions.alive.iter().filter(|other| *other != cx.region()) {
                    a.button href=(link_in(other, "/ui/jobs")) { "Go to region " (other) }
                }
            }
        }
    };
    Page { status, ..Page::new(title).body(body).without_updates() }
}
