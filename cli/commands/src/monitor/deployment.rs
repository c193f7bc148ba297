//! Monitors a deployment until it ends. Prints a block per change, or redraws one block on a terminal.

use crate::console::{Console, Failure};
use crate::http::{ApiClient, path_segment};
use crate::session::terminal;
use crate::{output, reasons, view};
use api::allocations::AllocStub;
use api::deployments::Deployment;
use model::DeploymentStatus;
use model::deployment::Rollback;
use std::time::Duration;

/// Polling interval.
const PAUSE: Duration = Duration::from_millis(500);
/// The servers are asked for failing tasks at every so many polls, because the answer costs them more than the rest.
const POLLS_PER_EXPLANATION: usize = 4;
const SPINNER: [&str; 10] = ["⠋", "⠙", "⠹", "⠸", "⠼", "⠴", "⠦", "⠧", "⠇", "⠏"];

/// Number of polls for the rollback deployment.
const ROLLBACK_POLLS: usize = 10;

/// Monitors a deployment and its rollback, if any. Returns whether the first deployment succeeded.
pub async fn watch(client: &ApiClient, console: Console, id: &str, verbose: bool) -> Result<bool, Failure> {
    let client = &client.patient(true);
    let ended = until_ended(client, console, id, verbose).await?;
    if ended.status == DeploymentStatus::Failed
        && let Some(Rollback::To(_)) = Rollback::of_description(&ended.status_description)
        && let Some(next) = roll_back(client, &ended).await?
    {
        console.line("");
        let skipped = reasons::notices(&client.in_namespace(&ended.namespace), &ended.job_id, "revert").await;
        skipped.iter().for_each(|text| console.line(text));
        until_ended(client, console, &next, verbose).await?;
    }
    Ok(ended.status == DeploymentStatus::Successful)
}

/// Waits briefly for the rollback deployment. `None` if the earlier version needs no deployment.
async fn roll_back(client: &ApiClient, ended: &Deployment) -> Result<Option<String>, Failure> {
    let path = format!("/v1/job/{}/deployment", path_segment(&ended.job_id));
    for _ in 0..ROLLBACK_POLLS {
        let (latest, _) = client
            .get_typed::<Option<Deployment>>(&path, &[])
            .await
            .map_err(|e| Failure::because("Error fetching deployment of previous job version", &e))?;
        if let Some(latest) = latest.filter(|latest| latest.id != ended.id) {
            return Ok(Some(latest.id));
        }
        tokio::time::sleep(PAUSE).await;
    }
    Ok(None)
}

async fn until_ended(
    client: &ApiClient,
    console: Console,
    id: &str,
    verbose: bool,
) -> Result<Deployment, Failure> {
    let mut screen = Screen::new(console);
    let (mut polls, mut troubles) = (0, super::troubles::Troubles::default());
    loop {
        let failed = |e: &_| Failure::because("Error fetching deployment", e);
        let path = format!("/v1/deployment/{id}");
        let (deployment, _) = client.get_typed::<Deployment>(&path, &[]).await.map_err(|e| failed(&e))?;
        let allocs = if verbose {
            let path = format!("/v1/deployment/allocations/{id}");
            let answer = client.get_typed::<Vec<AllocStub>>(&path, &[]).await;
            answer.map_err(|e| failed(&e))?.0
        } else {
            Vec::new()
        };
        let now_ns = runtime::Clock::system().now_ns();
        let mut block = view::deployment::details(console, &deployment, &[], verbose);
        if verbose {
            block.push_str(&format!(
                "\n\n{}\n{}",
                console.heading("Allocations"),
                view::alloc::list(&allocs, true, now_ns)
            ));
        }
        let ended = matches!(
            deployment.status.known(),
            Some(
                DeploymentStatus::Successful
                    | DeploymentStatus::Failed
                    | DeploymentStatus::Cancelled
                    | DeploymentStatus::Blocked
            )
        );
        polls += 1;
        if deployment.status == DeploymentStatus::Failed || (!ended && polls % POLLS_PER_EXPLANATION == 0) {
            screen.report(&troubles.news(client, &deployment, verbose).await, now_ns);
        }
        screen.show(&deployment, &block, ended, now_ns);
        if ended {
            return Ok(deployment);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// The state of the terminal.
struct Screen {
    console: Console,
    shown: String,
    /// Height of the previous frame in lines.
    height: usize,
    turn: usize,
}

impl Screen {
    fn new(console: Console) -> Screen {
        Screen { console, shown: String::new(), height: 0, turn: 0 }
    }

    /// On a terminal the lines take the frame's place, and the next frame follows them.
    fn report(&mut self, lines: &[String], now_ns: i64) {
        for line in lines.iter().flat_map(|text| text.lines()) {
            let erase = erase(std::mem::take(&mut self.height));
            self.console.raw_line(erase + &output::monitor_line(now_ns, false, line));
        }
    }

    fn show(&mut self, deployment: &Deployment, block: &str, ended: bool, now_ns: i64) {
        if self.console.terminal() {
            let size = terminal::size().unwrap_or(terminal::SIZE_DEFAULT);
            let text = self.render_frame(deployment, block, ended, now_ns, size);
            self.console.write(text.as_bytes());
        } else if self.shown != block {
            block.clone_into(&mut self.shown);
            self.console.line(format!("    \n{}\n{block}", output::absolute(now_ns)));
        }
    }

    /// Renders a frame, with the escape codes that overwrite the previous one.
    fn render_frame(
        &mut self,
        deployment: &Deployment,
        block: &str,
        ended: bool,
        now_ns: i64,
        (height, width): (u16, u16),
    ) -> String {
        let title = match deployment.status.known() {
            Some(DeploymentStatus::Successful) => format!("✓ Deployment {:?} successful", short(deployment)),
            _ if ended => format!("! Deployment {:?} {}", short(deployment), deployment.status),
            _ => {
                self.turn = (self.turn + 1) % SPINNER.len();
                format!("{} Deployment {:?} in progress...", SPINNER[self.turn], short(deployment))
            }
        };
        let mut text = format!("  {title}\n\n  {}\n", output::absolute(now_ns));
        for line in block.lines() {
            text.push_str(&format!("  {line}\n"));
        }
        if !ended {
            // The frame must fit, because lines that scrolled away cannot be overwritten.
            text = crop(&text, usize::from(height), usize::from(width));
        }
        let up = erase(self.height);
        self.height = text.lines().count();
        format!("{up}{text}")
    }
}

/// The escape codes that remove the last `height` lines.
fn erase(height: usize) -> String {
    if height > 0 { format!("\u{1b}[{height}A\u{1b}[J") } else { String::new() }
}

/// Crops text to the terminal, so that no line wraps.
fn crop(text: &str, height: usize, width: usize) -> String {
    let lines = text.lines().take(height.saturating_sub(1));
    let cut = |line: &str| match line.contains('\u{1b}') {
        // Headings are short, and cropping could cut off their color reset.
        true => format!("{line}\n"),
        false => line.chars().take(width).chain(['\n']).collect(),
    };
    lines.map(cut).collect()
}

fn short(deployment: &Deployment) -> &str {
    output::id(&deployment.id, false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_is_cropped_to_the_terminal() {
        let text = "0123456789\nb\n\u{1b}[1mheading\u{1b}[0m\nd\n";
        assert_eq!(crop(text, 4, 5), "01234\nb\n\u{1b}[1mheading\u{1b}[0m\n");
        assert_eq!(crop(text, 0, 0), "");
    }

    #[test]
    fn a_frame_overwrites_the_previous_one() {
        let mut screen = Screen::new(Console::plain());
        let mut deployment = Deployment {
            id: "6c9aa227-0000-0000-0000-000000000000".to_owned(),
            status: "running".into(),
            ..Deployment::default()
        };
        let first = screen.render_frame(&deployment, "a\nb", false, 0, (24, 80));
        assert_eq!(first, "  ⠙ Deployment \"6c9aa227\" in progress...\n\n  N/A\n  a\n  b\n");
        deployment.status = "successful".into();
        let last = screen.render_frame(&deployment, "c", true, 0, (24, 80));
        assert_eq!(last, "\u{1b}[5A\u{1b}[J  ✓ Deployment \"6c9aa227\" successful\n\n  N/A\n  c\n");
    }
}
