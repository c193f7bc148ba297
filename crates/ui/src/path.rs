//! Chooses the page for a URL. Every URL of Nomad's interface has a line here; fixed names win over groups and tasks.

use model::{Allocation, Job};

use crate::page::{
    activity, administration, allocation, client, clients, dispatch, editor, evaluations, exec, files, group,
    job, job_lists, jobs, logs, machines, search, servers, settings, storage, templates, topology, variable,
    variables, versions, whatif,
};
use crate::{Context, Interrupt, Page};

/// Renders the page at the context's URL, or one that says why there is none.
///
/// # Errors
/// [`Interrupt`] if the URL leads elsewhere or to a download, or needs a call first.
pub fn render(cx: &Context) -> Result<Page, Interrupt> {
    match choose(cx) {
        Err(Interrupt::Refused(status, reason)) => Ok(crate::page::refusal(cx, status, &reason)),
        chosen => chosen,
    }
}

fn choose(cx: &Context) -> Result<Page, Interrupt> {
    if cx.region() != cx.regions.own {
        return Ok(crate::page::elsewhere::page(cx));
    }
    if let Some(ours) = crate::bookmarks::redirect(cx.url) {
        return Err(Interrupt::Redirect(ours));
    }
    let redirect = |to: &str| Err(Interrupt::Redirect(format!("/ui/{to}")));
    match cx.url.segments().as_slice() {
        [] | ["jobs"] => jobs::page(cx),
        ["jobs", "run"] => editor::page(cx),
        ["jobs", "run", "templates"] | ["jobs", "run", "templates", "manage"] => templates::list(cx),
        ["jobs", "run", "templates", "new"] => templates::form(cx, ""),
        ["jobs", "run", "templates", name @ ..] => templates::form(cx, &name.join("/")),
        ["jobs", name, rest @ ..] => below_job(cx, cx.job(name)?, rest),
        ["allocations", id, rest @ ..] => {
            let alloc = cx.alloc(id)?;
            whole_id(cx, id, &alloc.id.text())?;
            below_allocation(cx, alloc, rest)
        }
        ["exec", name, rest @ ..] => exec::page(cx, cx.job(name)?, rest),
        ["clients"] => clients::page(cx),
        ["clients", id, rest @ ..] if matches!(rest, [] | ["monitor"]) => {
            let node = cx.node(id)?;
            whole_id(cx, id, &node.id.text())?;
            if rest.is_empty() { Ok(client::page(cx, node)) } else { logs::monitor(cx, client::frame(node)) }
        }
        ["servers"] => servers::list(cx),
        ["servers", name] => servers::one(cx, name),
        ["servers", name, "monitor"] => logs::monitor(cx, servers::frame(name)),
        ["machines"] => machines::page(cx),
        ["topology"] => topology::page(cx),
        ["whatif"] => whatif::page(cx),
        ["evaluations"] => evaluations::page(cx),
        ["activity"] => activity::page(cx),
        ["search"] => search::page(cx),
        ["intentions"] => crate::page::intentions::page(cx),
        ["variables"] => variables::page(cx, ""),
        ["variables", "new"] => variable::form(cx, ""),
        ["variables", "path", path @ ..] => variables::page(cx, &path.join("/")),
        ["variables", "var", path @ .., "edit"] => variable::form(cx, &path.join("/")),
        ["variables", "var", path @ ..] => variable::page(cx, &path.join("/")),
        ["storage"] | ["storage", "volumes"] => storage::list(cx),
        ["storage", "volumes", "dynamic", id] => storage::volume(cx, id),
        ["storage", "volumes", "csi", id] | ["storage", "volumes", id] => storage::csi_volumes::page(cx, id),
        ["storage", "plugins"] => storage::plugins::list(cx),
        ["storage", "plugins", id] | ["storage", "plugins", id, "allocations"] => {
            storage::plugins::page(cx, id)
        }
        ["csi", ..] => Err(Interrupt::Redirect(cx.url.with(&[]).replacen("csi", "storage", 1))),
        ["access-control", ..] => {
            Err(Interrupt::Redirect(cx.url.with(&[]).replacen("access-control", "administration", 1)))
        }
        ["administration"] => redirect("administration/namespaces"),
        ["administration", "sentinel-policies", "gallery"] => {
            redirect("administration/sentinel-policies/new")
        }
        ["administration", kind, rest @ ..] => administration::page(cx, kind, rest.first().copied()),
        ["manual"] | ["manual", "index.html"] => Ok(settings::missing_manual()),
        ["settings"] => redirect("settings/tokens"),
        ["settings", "tokens"] => settings::tokens(cx),
        ["settings", "user-settings"] => Ok(settings::preferences(cx)),
        ["optimize", ..] | ["allocations"] => redirect("jobs"),
        _ => Err(cx.missing("page", &cx.url.path())),
    }
}

fn whole_id(cx: &Context, given: &str, id: &str) -> Result<(), Interrupt> {
    if given == id { Ok(()) } else { Err(Interrupt::Redirect(cx.url.with_id(id))) }
}

fn below_job(cx: &Context, job: &Job, rest: &[&str]) -> Result<Page, Interrupt> {
    let body = match rest {
        [] => job::overview(cx, job),
        ["definition"] if cx.url.param("isEditing") == "true" => return Ok(editor::edit(cx, job)),
        ["definition"] => versions::definition(cx, job),
        ["versions"] => versions::history(cx, job),
        ["deployments"] => job_lists::deployments(cx, job),
        ["allocations"] => job_lists::allocations(cx, job),
        ["evaluations"] => job_lists::evaluations(cx, job),
        ["clients"] => job_lists::clients(cx, job)?,
        ["services"] => job_lists::services(cx, job, None),
        ["services", name] => job_lists::services(cx, job, Some(name)),
        ["variables"] => variables::of_job(cx, job),
        ["dispatch"] => return dispatch::page(cx, job),
        ["logs"] => logs::of_job(cx, job)?,
        [name] => return group::page(cx, job, name),
        _ => return Err(cx.missing("page", &cx.url.path())),
    };
    Ok(job::frame(cx, job).body(body))
}

fn below_allocation(cx: &Context, alloc: &Allocation, rest: &[&str]) -> Result<Page, Interrupt> {
    let (task, rest) = match rest {
        [task, rest @ ..] if *task != "fs" && allocation::tasks(alloc).any(|name| name == *task) => {
            (Some(*task), rest)
        }
        _ => (None, rest),
    };
    let frame = allocation::frame(cx, alloc, task);
    match rest {
        [] => Ok(frame.body(allocation::overview(cx, alloc, task))),
        ["fs", path @ ..] => {
            Ok(frame.body(files::browse(cx, alloc, task, &path.join("/"))?).without_updates())
        }
        ["logs"] => Ok(frame.body(logs::of_allocation(cx, alloc)?).without_updates()),
        _ => Err(cx.missing("task", &rest.join("/"))),
    }
}
