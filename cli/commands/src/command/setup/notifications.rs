//! `setup notifications`: set, show, test or remove where the leader posts what needs attention.

use api::notifications::{NotificationTest, Notifications, NotificationsRequest};
use api::time::GoDuration;
use serde_json::json;

use crate::args::General;
use crate::command::shared::spec;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::ApiClient;
use crate::{flags, output};

const PATH: &str = "/v1/operator/notifications";

flags! {
    struct SetupNotifications {
        general: General,
        /// An incoming webhook of Slack, or of a chat that takes its format
        slack_url: Option<String> = value("url"),
        /// Where an Alertmanager takes alerts, such as http://10.0.0.9:9093/api/v2/alerts
        alertmanager_url: Option<String> = value("url"),
        /// A dead man's switch, which the leader requests each minute
        heartbeat_url: Option<String> = value("url"),
        /// The name of this cluster in the messages. Default: its region
        cluster_name: Option<String> = value("name"),
        /// How long a condition must last before it is posted. Default: 1m
        delay: Option<String> = value("duration"),
        /// Have the leader send a test, also if nothing is changed
        test: bool,
        /// Remove the cluster's settings
        destroy: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new("notifications", "Have the leader post what needs attention to a chat or Alertmanager", run)
        .note(
            "Without options, the command shows the settings, but no URL. An option changes one setting and keeps the \
             others, and an empty URL removes its receiver. A URL is a secret: @FILE reads it from a file, and @- from \
             standard input.",
        )
        .note("After a new URL, the leader sends a test. If that fails, the exit status is 1, and the new URL is in force all the same.")
        .example("-cluster-name=production -slack-url=@slack.txt")
        .arity(Arity::none())
}

async fn run(args: &SetupNotifications, console: Console) -> Result<u8, Failure> {
    let asked = request(args)?;
    let is_change = asked != NotificationsRequest::default();
    if args.destroy && (is_change || args.test) {
        return Err(Failure::new("-destroy removes all settings, so it goes with no other option"));
    }
    let client = client(&args.general)?;
    let (verb, answer) = if args.destroy {
        ("removing", client.delete(PATH, &[]).await)
    } else if is_change {
        ("storing", client.put(PATH, &[], &asked).await)
    } else {
        ("reading", client.get_typed(PATH, &[]).await)
    };
    let (settings, _) =
        answer.map_err(|error| Failure::because(&format!("Error {verb} the settings"), &error))?;
    console.line(describe(&settings));
    let urls = [&asked.slack_url, &asked.alertmanager_url, &asked.heartbeat_url];
    if args.test || urls.into_iter().flatten().any(|url| !url.is_empty()) {
        let status = test(&client, console).await?;
        if status != 0 && is_change {
            console
                .error("The new settings are in force all the same. If a URL is wrong, give the right one.");
        }
        return Ok(status);
    }
    Ok(0)
}

fn request(args: &SetupNotifications) -> Result<NotificationsRequest, Failure> {
    let delay = |text: &str| {
        let invalid = |_| Failure::new(format!("-delay must be a duration such as 30s or 5m, not {text:?}"));
        model::go_duration::parse(text).map(GoDuration).map_err(invalid)
    };
    Ok(NotificationsRequest {
        alertmanager_url: url("alertmanager-url", args.alertmanager_url.as_deref())?,
        cluster_name: args.cluster_name.clone(),
        delay: args.delay.as_deref().map(delay).transpose()?,
        heartbeat_url: url("heartbeat-url", args.heartbeat_url.as_deref())?,
        slack_url: url("slack-url", args.slack_url.as_deref())?,
    })
}

/// An empty file is an error, because the empty URL would remove a receiver that works.
fn url(flag: &str, given: Option<&str>) -> Result<Option<String>, Failure> {
    let Some(path) = given.and_then(|text| text.strip_prefix('@')) else {
        return Ok(given.map(str::to_owned));
    };
    let text = spec::text(path).map_err(|why| Failure::new(format!("Error reading -{flag}: {why}")))?;
    match text.trim() {
        "" => Err(Failure::new(format!("Error reading -{flag}: {path} is empty"))),
        url => Ok(Some(url.to_owned())),
    }
}

fn describe(settings: &Notifications) -> String {
    let source = match settings.source.as_str() {
        "cluster" => "the cluster",
        "block" => "the leader's block server.notifications",
        _ => return "The leader posts no notifications. Give this command a URL to change that.".to_owned(),
    };
    let mut text = output::key_values(&[
        ("Settings Of", source),
        ("Receivers", &settings.receivers.join(", ")),
        ("Cluster Name", &settings.cluster_name),
        ("Delay", &model::go_duration::format(settings.delay.0)),
    ]);
    if settings.source == "cluster" && !settings.servers_with_block.is_empty() {
        let servers = settings.servers_with_block.join(", ");
        text += &format!(
            "\nThe block server.notifications has no effect any more on: {}",
            output::visible(&servers)
        );
    }
    text
}

async fn test(client: &ApiClient, console: Console) -> Result<u8, Failure> {
    let sent = client.put::<_, Vec<NotificationTest>>(&format!("{PATH}/test"), &[], &json!({})).await;
    let (tests, _) = sent.map_err(|error| Failure::because("Error sending a test", &error))?;
    for NotificationTest { error, receiver } in &tests {
        if error.is_empty() {
            console.line(format!("[✔] The leader has sent a test to {receiver}."));
        } else {
            console.error(format!(
                "[✘] The leader's test to {receiver} has failed: {}.",
                output::visible(error)
            ));
        }
    }
    Ok(u8::from(tests.iter().any(|test| !test.error.is_empty())))
}
