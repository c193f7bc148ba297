//! Hints that link a command's output to the web UI. They follow the output, on standard error.
//!
//! `NOMAD_CLI_SHOW_HINTS=0` or the agent's configuration turns them off. A hint whose lookup fails is omitted.

use crate::args::Invocation;
use crate::command::shared::agent_self;
use crate::console::{Console, client, environment};
use crate::definition::Hint;
use crate::http::{ApiClient, path_segment};
use api::query::percent_encode;

/// Prints the hint of a command that succeeded, if it has one.
pub(crate) async fn print(invocation: &Invocation<'_>) {
    let off = |value: String| gotext::strconv::parse_bool(&value) == Ok(false);
    if environment("NOMAD_CLI_SHOW_HINTS").is_some_and(off) {
        return;
    }
    let (Some(look_up), Some(general)) = (&invocation.command.hint, invocation.general()) else { return };
    let Ok(client) = client(&general) else { return };
    if let Some(hint) = look_up(&invocation.line, &client).await
        && hints_enabled(&client).await
    {
        let base = client.url("/ui", &[("region", ""), ("namespace", "")]);
        let base = base.split('?').next().unwrap_or_default();
        let url = with_region(format!("{base}{}", hint.path), &client);
        Console::plain().error(format!("\n\n==> {} in the Web UI: {url}", hint.sentence));
    }
}

/// Adds the region that the command has asked, unless that is the default one, to the address of a page.
pub(crate) fn with_region(url: String, client: &ApiClient) -> String {
    match client.connection().region.as_str() {
        "" | model::job::defaults::DEFAULT_REGION => url,
        region => {
            format!("{url}{}region={}", if url.contains('?') { '&' } else { '?' }, percent_encode(region))
        }
    }
}

pub(crate) fn link(sentence: &'static str, path: impl Into<String>) -> Option<Hint> {
    Some(Hint { sentence, path: path.into() })
}

pub(crate) fn with_namespace(id: &str, namespace: &str) -> String {
    format!("{id}@{}", if namespace.is_empty() { "default" } else { namespace })
}

pub(crate) fn job_path(id: &str, namespace: &str) -> String {
    format!("/jobs/{}", with_namespace(&path_segment(id), namespace))
}

/// Whether the agent has the UI and CLI hints enabled.
async fn hints_enabled(client: &ApiClient) -> bool {
    let ui = agent_self(client).await.map(|agent| agent.settings().ui);
    ui.is_ok_and(|ui| ![ui.enabled, ui.show_cli_hints].contains(&Some(false)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args;

    async fn of_line(line: &str) -> Option<(&'static str, String)> {
        let root = crate::command::root(Default::default());
        let invocation = args::parse(&root, line.split(' ').map(Into::into)).unwrap();
        let client = ApiClient::at("127.0.0.1:1").unwrap();
        let look_up = invocation.command.hint.as_ref()?;
        look_up(&invocation.line, &client).await.map(|hint| (hint.sentence, hint.path))
    }

    #[tokio::test]
    async fn only_text_output_gets_a_hint() {
        assert_eq!(of_line("job status").await, Some(("View and manage Nomad jobs", "/jobs".to_owned())));
        assert_eq!(
            of_line("node status").await,
            Some(("View and manage Nomad clients", "/clients".to_owned()))
        );
        for line in ["job status -json", "node status -t x", "job stop x", "job run -", "job status x"] {
            assert_eq!(of_line(line).await, None, "{line}");
        }
        assert_eq!(job_path("a/b", ""), "/jobs/a%2Fb@default");
    }
}
