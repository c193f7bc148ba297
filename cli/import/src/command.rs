//! `import`: copy the objects of a Nomad cluster, and move its jobs.

use std::time::Duration;

use commands::flags;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::{ClientErrors, Clusters, Direction, Error, Import, Moves, Rules, SOURCE_PREFIX, check, connect};
use commands::args::General;
use commands::console::{Console, Failure, environment};
use commands::definition::{Command, Completion};
use commands::output::visible;

/// Longer than the default `progress_deadline`, so that a deployment gives its own verdict.
const TIMEOUT: Duration = Duration::from_secs(15 * 60);

flags! {
    #[derive(Debug)]
    struct ImportArgs {
        general: General,
        /// The address of Nomad. Overrides the DROVER_FROM_ADDR environment variable if set
        from: Option<String> = value("addr"),
        /// Say what in Nomad's agents, nodes and jobs would not work on Drover. It only reads, and needs no Drover
        check: bool,
        /// Change nothing, and report what would happen
        dry_run: bool,
        /// Overwrite what was changed or deleted in Drover. With -move or -back: also start a job that is stopped in
        /// both clusters, a system job that gets fewer nodes, or a job that loses keys or finds outdated variables
        force: bool,
        /// Start the jobs on Drover, one after the other, and stop them on Nomad
        forth: bool = named("move"),
        /// Start the jobs on Nomad, one after the other, and stop them on Drover
        back: bool,
        /// With -move or -back: stop each job on all machines before it starts in the other cluster, whatever it uses
        stop_first: bool,
        /// With -move or -back: start the jobs although they fail soft-mandatory Sentinel policies
        policy_override: bool,
        /// With -move or -back: how long a job may take to become healthy, and to stop. Default 15m
        timeout: Option<Duration> = value("duration"),
        /// Whole IDs.
        jobs: Vec<String> = argument(),
    }
}

/// The definition of `drover import`.
/// Without `client_errors`, which needs the task drivers, `-check` is refused.
pub fn command(client_errors: Option<ClientErrors>) -> Command {
    let run = async move |args: &ImportArgs, console: Console| match args.check {
        true => run_check(args, client_errors.ok_or_else(needs_linux)?, console).await,
        false => run(args, console).await,
    };
    Command::new("import", "Copy the objects of a Nomad cluster, and move its jobs", run)
        .usage("[options] -check\n[options]\n[options] -move <job>...\n[options] -back <job>...")
        .note(
            "Without -move and -back it only reads from Nomad, and jobs arrive stopped. Nomad's token is in \
             DROVER_FROM_TOKEN. The variables for its region, TLS and a proxy have the same prefix in the place of \
             NOMAD_, as in DROVER_FROM_CACERT. The general options are about Drover.",
        )
        .note(
            "The exit status is 2 if Drover has refused some objects, and 1 after any other failure. With -check it \
             is 2 if something would not work, and otherwise 3 if something could not be read.",
        )
        .example("-from=https://nomad.example.com:4646 -check")
        .completes(Completion::Ids(&["jobs"]))
}

fn needs_linux() -> Failure {
    Failure::new(commands::command::needs_linux::message(&model::shell::drover("import -check")))
}

async fn run_check(args: &ImportArgs, client_errors: ClientErrors, console: Console) -> Result<u8, Failure> {
    if direction(args)?.is_some() || args.dry_run || args.force {
        return Err(Failure::new("-check cannot be used with -dry-run, -force, -move or -back"));
    }
    let failed = |error| failure("checking", &error);
    let nomad = connect::nomad(args.from.clone(), environment).map_err(failed)?;
    let verdict = check::run(&nomad, client_errors, console).await.map_err(failed)?;
    console.line(verdict.to_string());
    Ok(verdict.answer().0)
}

async fn run(args: &ImportArgs, console: Console) -> Result<u8, Failure> {
    let direction = direction(args)?;
    let failed = |error| failure(if direction.is_some() { "moving" } else { "importing" }, &error);
    let connection = commands::console::connection(&args.general)?;
    let clusters =
        Clusters::connect(args.from.clone(), connection.clone(), environment).await.map_err(failed)?;
    let (clusters, interrupt, dry_run, force) =
        (&clusters, &interruption(console)?, args.dry_run, args.force);
    let Some(direction) = direction else {
        let report = Import { clusters, console, interrupt, dry_run, force }.run().await.map_err(failed)?;
        console.line(report.to_string());
        return Ok(if report.refused() > 0 && !dry_run { 2 } else { 0 });
    };
    let timeout = args.timeout.unwrap_or(TIMEOUT);
    let rules = Rules { timeout, stop_first: args.stop_first, force, policy_override: args.policy_override };
    let moves = Moves { clusters, direction, rules, dry_run, console, interrupt };
    let namespace = Some(connection.namespace.as_str()).filter(|name| !name.is_empty());
    let names =
        moves.names(namespace.unwrap_or(model::id::DEFAULT_NAMESPACE), &args.jobs).await.map_err(failed)?;
    moves.run(&names).await.map_err(failed)?;
    Ok(0)
}

fn failure(verb: &str, error: &Error) -> Failure {
    let hint = match error {
        Error::Request { cluster: "Nomad", error, .. } if error.to_string().contains("(see -") => {
            format!(
                "\nNomad's TLS settings come from {SOURCE_PREFIX}CACERT and its like, not from the options."
            )
        }
        Error::Request { cluster: "Nomad", error, .. }
            if ["tls: ", "cannot be used with"].iter().any(|sign| error.to_string().contains(sign)) =>
        {
            format!("\n{}. If Nomad has such certificates, replace them first.", check::REFUSED_CERTIFICATES)
        }
        _ => String::new(),
    };
    Failure::new(format!("Error {verb}: {}{hint}", visible(&error.to_string())))
}

/// `None` for an import.
fn direction(args: &ImportArgs) -> Result<Option<Direction>, Failure> {
    let has_move_flags = args.stop_first || args.policy_override || args.timeout.is_some();
    let refuse = |why: &str| Err(Failure::new(why));
    match (args.forth, args.back) {
        (true, true) => refuse("Use either -move or -back"),
        (false, false) if !args.jobs.is_empty() => refuse("Jobs are named only with -move or -back"),
        (false, false) if has_move_flags => {
            refuse("-stop-first, -policy-override and -timeout need -move or -back")
        }
        (false, false)
            if args.general.namespace.as_deref().is_some_and(|name| !["", "*"].contains(&name)) =>
        {
            refuse("An import copies all namespaces; -namespace needs -move or -back")
        }
        (false, false) => Ok(None),
        _ if args.jobs.is_empty() => refuse("-move and -back take at least one argument: <job>"),
        (forth, _) => Ok(Some(if forth { Direction::ToDrover } else { Direction::ToNomad })),
    }
}

/// The first signal lets the command end in order, which undoes a move. The second ends it at once.
fn interruption(console: Console) -> Result<CancellationToken, Failure> {
    let listen =
        |kind| signal(kind).map_err(|error| Failure::new(format!("Error listening for signals: {error}")));
    let (mut interrupt, mut terminate) = (listen(SignalKind::interrupt())?, listen(SignalKind::terminate())?);
    let token = CancellationToken::new();
    let cancel = token.clone();
    tokio::spawn(async move {
        loop {
            tokio::select! { _ = interrupt.recv() => {}, _ = terminate.recv() => {} }
            if cancel.is_cancelled() {
                std::process::exit(1);
            }
            console.error("==> Ending in order; interrupt again to end at once");
            cancel.cancel();
        }
    });
    Ok(token)
}
