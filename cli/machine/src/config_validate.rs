//! `config validate`: check configuration files and directories.

use commands::command::needs_linux::CONFIG_VALIDATE;
use commands::command::shared::job_file;
use commands::console::{Console, Failure};
use commands::definition::{Command, Completion};
use commands::flags;
use config::ValidateError::{self, Endpoint, NoDataDir, NoRole};
use config::{Config, ConfigError};
use std::path::{Path, PathBuf};

flags! {
    #[derive(Debug)]
    struct ConfigValidate {
        paths: Vec<String> = argument(),
    }
}

pub fn command() -> Command {
    Command::new(CONFIG_VALIDATE.name, CONFIG_VALIDATE.about, run)
        .completes(Completion::Files)
        .usage("[options] <config_path> [<config_path...>]")
        .example("/etc/drover")
}

async fn run(args: &ConfigValidate, console: Console) -> Result<u8, Failure> {
    if args.paths.is_empty() {
        return Err(Failure::new("Must specify at least one config file or directory"));
    }
    let mut faults = Vec::new();
    for path in &args.paths {
        // Load each path separately, because an error names the argument that caused it.
        let (_, errors) = config::load_all(&[PathBuf::from(path)], false);
        faults.extend(errors.iter().map(|error| fault(path, error)));
    }
    let paths: Vec<PathBuf> = args.paths.iter().map(PathBuf::from).collect();
    let (loaded, errors) = config::load_all(&paths, false);
    if faults.is_empty() {
        faults.extend(errors.iter().map(ToString::to_string));
    }
    let (only_here, mut invalid) = faults_here_and_anywhere(&loaded.config);
    if !faults.is_empty() {
        // Settings that appear to be missing may be in a file that failed to load.
        invalid.retain(|fault| !matches!(fault, NoRole | NoDataDir));
    }
    faults.extend(invalid.iter().map(ToString::to_string));
    let mut of_client = agent::client_errors(&loaded.config);
    of_client.retain(|fault| !faults.contains(fault));
    faults.extend(of_client);
    if let ([only], 1) = (invalid.as_slice(), faults.len()) {
        return Err(Failure::new(only.to_string()));
    }
    let refused = agent::refused_servers(&loaded.config).await;
    // An only server may name its own address, which is another machine's where a pipeline validates its files.
    let (refused, refused_here) =
        if loaded.config.server.bootstrap_expect == 1 { (None, refused) } else { (refused, None) };
    faults.extend(refused);
    fail_if_any(&faults)?;
    if !(loaded.config.tls.http && loaded.config.tls.rpc) {
        console.error("WARNING: mTLS is not configured - Nomad is not secure without mTLS!");
    }
    // Only a warning, because the certificates are often not on the machine that validates.
    let tls = agent::tls::load(&loaded.config, &transport::Transport::default());
    let tls = tls.unwrap_or_else(|error| vec![format!("an agent would not start here: {error}")]);
    let only_here = only_here
        .iter()
        .map(ToString::to_string)
        .chain(refused_here)
        .map(|fault| format!("this would not work on this machine: {fault}"));
    let warnings =
        loaded.warnings.iter().cloned().chain(loaded.config.warnings()).chain(tls).chain(only_here);
    warnings.for_each(|warning| console.error(format!("WARNING: {warning}")));
    let closed = loaded.config.closed_defaults(&loaded.written);
    if !closed.is_empty() {
        let list: String = closed.iter().map(|one| format!("\n  * {one}")).collect();
        console.error(format!("These defaults concern this configuration. In Nomad and before Drover 0.7.0 they were open:{list}"));
    }
    console.line("Configuration is valid!");
    Ok(0)
}

/// Only the second kind makes a configuration invalid, because a pipeline validates the files of other machines.
fn faults_here_and_anywhere(config: &Config) -> (Vec<ValidateError>, Vec<ValidateError>) {
    let mut faults = config.faults();
    for fault in config.address_faults().into_iter().map(Endpoint) {
        if !faults.contains(&fault) {
            faults.push(fault);
        }
    }
    faults.into_iter().partition(|fault| matches!(fault, Endpoint(why) if why.depends_on_machine()))
}

/// Fails with the list of errors unless it is empty.
fn fail_if_any(faults: &[String]) -> Result<(), Failure> {
    if faults.is_empty() {
        return Ok(());
    }
    let noun = if faults.len() == 1 { "error" } else { "errors" };
    let list: String = faults.iter().map(|fault| format!("\t* {fault}\n")).collect();
    Err(Failure::new(format!("{} {noun} occurred:\n{list}\n", faults.len())))
}

/// Formats a load error, in Nomad's wording if Nomad has the same error.
fn fault(path: &str, error: &ConfigError) -> String {
    let loading = |file: &Path, why: String| {
        format!("Error loading configuration from {path}: Error loading {}: {why}", file.display())
    };
    match error {
        ConfigError::Read { file, source } => {
            let why = job_file::reason(source);
            format!("Error loading configuration from {path}: stat {}: {why}", file.display())
        }
        ConfigError::UnknownKey { file, key, block, .. } => {
            let block = if block.is_empty() { String::new() } else { format!("{block} ") };
            loading(file, format!("{block}unexpected keys {key}"))
        }
        other => format!("Error loading configuration from {path}: {other}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn errors_are_reported_for_every_file() {
        let dir = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str| {
            let path = dir.path().join(name);
            std::fs::write(&path, text).unwrap();
            path.display().to_string()
        };
        let said = async |paths: Vec<String>| {
            run(&ConfigValidate { paths }, Console::plain()).await.map_err(|failure| failure.message)
        };
        let (bad, good) = (
            file("bad.hcl", "nosuch = 1\n"),
            file("good.hcl", "server {\n  enabled = true\n}\ndata_dir = \"/d\"\n"),
        );
        assert_eq!(
            said(vec![bad.clone()]).await,
            Err(format!(
                "1 error occurred:\n\t* Error loading configuration from {bad}: Error loading {bad}: unexpected keys nosuch\n\n"
            ))
        );
        assert_eq!(
            said(vec!["missing.hcl".to_owned()]).await,
            Err("1 error occurred:\n\t* Error loading configuration from missing.hcl: stat missing.hcl: no such file or \
                 directory\n\n".to_owned())
        );
        assert!(
            said(vec![bad, "missing.hcl".to_owned()])
                .await
                .unwrap_err()
                .starts_with("2 errors occurred:\n\t* ")
        );
        assert_eq!(
            said(Vec::new()).await,
            Err("Must specify at least one config file or directory".to_owned())
        );
        assert_eq!(said(vec![good]).await, Ok(0));
        let text = "data_dir = \"/d\"\nserver {\n  enabled = true\n}\nplugin \"raw_exec\" {\n  config {\n    enabeld = true\n  }\n}\n";
        let refused = said(vec![file("typo.hcl", text)]).await.unwrap_err();
        assert!(refused.contains("plugin \"raw_exec\": unknown option \"enabeld\""), "{refused}");
    }
}
