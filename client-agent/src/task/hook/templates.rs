//! Renders the task's templates.

use drivers::Driver;

use super::{HookFailure, Preparation};
use crate::clock::now_ns;
use crate::task::template_changes::templates;
use crate::task::templates::{Fault, Prepared, Templates, event};

/// Waits until every template is rendered. `None` also if the task starts with its old files: their templates are then
/// taken up as after a restart of the agent.
pub(super) async fn render(
    preparation: &Preparation,
    driver: &dyn Driver,
) -> Result<Option<Templates>, HookFailure> {
    let unapplied = Templates::forget_start(&preparation.site.dirs);
    let Some(mut templates) =
        templates(&preparation.context, &preparation.site, driver, preparation.vault.as_deref())
    else {
        return Ok(None);
    };
    unapplied.into_iter().for_each(|at| templates.changed_since_last_start(at));
    templates.keep_environment();
    let task = &preparation.site.task;
    let may_reuse = preparation.again && !task.restart_policy.render_templates;
    let prepared = templates.prepare(may_reuse, |event| preparation.emit(event)).await;
    let prepared =
        prepared.and_then(|prepared| templates.check_environment(&task.templates).map(|()| prepared));
    let prepared = prepared.map_err(|fault| match fault {
        Fault::Permanent(why) | Fault::Unwritten(why) => HookFailure::end(event::killing(now_ns(), &why)),
        Fault::Retriable(why) => HookFailure { recoverable: true, ..HookFailure::of_step("template", &why) },
    })?;
    if prepared == Prepared::Reused {
        preparation.reuses("files of its templates");
        return Ok(None);
    }
    Ok(Some(templates))
}
