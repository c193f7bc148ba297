//! The form that dispatches a parameterized job.

use acl::Capability::DispatchJob;
use maud::html;
use model::Job;
use model::job::PayloadRule;

use crate::part::form;
use crate::part::text::command_in;
use crate::{Context, Interrupt, Need, Page};

pub(crate) fn page(cx: &Context, job: &Job) -> Result<Page, Interrupt> {
    cx.require(Need::In(&job.namespace, &[DispatchJob]))?;
    let Some(parameters) = job.parameterized_job.as_ref().filter(|_| !job.dispatched) else {
        return Err(Interrupt::Redirect(crate::url::job(&job.key())));
    };
    let fields = html! {
        @for (keys, need) in [(&parameters.meta_required, "required"), (&parameters.meta_optional, "optional")] {
            @for key in keys {
                @let default = job.meta.get(key).map_or("", String::as_str);
                (form::input(cx, &format!("{key} ({need})"), &format!("meta-{key}"), default))
            }
        }
        @if parameters.payload != PayloadRule::Forbidden { (form::text_area(cx, "Payload", "payload", "", 6)) }
        div.actions {
            button.primary title=(command_in(&job.namespace, "job dispatch", &[&job.id]).line(cx)) { "Dispatch" }
        }
    };
    let body = html! { section.card.narrow { (form::post(cx, "job-dispatch", &[], fields)) } };
    Ok(super::job::page_below(&job.key(), &format!("Dispatch {}", job.id)).body(body).without_updates())
}
