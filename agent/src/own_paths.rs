//! Lists the agent's own files and directories, which neither an isolated task nor an artifact gets.

use std::path::{Component, Path, PathBuf};

use config::Config;
use model::name_rules::glob;

use super::data_dir::DataDir;
use super::settings::Settings;
use super::systemd;

/// The package's directory, and the places where distributions keep the variables of a service.
const USUAL: [&str; 4] =
    ["/etc/drover", "/etc/default/drover", "/etc/sysconfig/drover", "/etc/conf.d/drover"];
const ENVIRONMENT_FILE: &str = "drover.env";
/// A path of only these names is a directory of the system, such as `/etc` or `/usr/local/etc`.
const SYSTEM_NAMES: &str = "bin conf.d default etc home lib lib32 lib64 libexec local mnt opt pki root run sbin \
                            security share srv ssl sysconfig system systemd tmp usr var";

/// The agent's configuration, variables, state, keys, backups and logs, as absolute paths. Some may not exist.
pub(super) fn all(settings: &Settings, data_dir: &DataDir) -> Vec<PathBuf> {
    let Settings { config, config_paths, files, .. } = settings;
    let mut all = of_configuration(config_paths, files);
    all.extend(systemd::files_of_unit().iter().flat_map(|pattern| matches(pattern)));
    all.extend([&data_dir.server, &data_dir.client, &data_dir.alloc].map(PathBuf::clone));
    all.extend(named_in(config).map(PathBuf::from));
    // An empty path, which stands for a key that is not set, has no absolute form.
    all.into_iter().filter_map(|path| std::path::absolute(path).ok()).collect()
}

/// `given` holds the values of `-config`. A directory among them also has files that the agent does not parse.
fn of_configuration(given: &[PathBuf], files: &[PathBuf]) -> Vec<PathBuf> {
    let mut all = Vec::from(USUAL.map(PathBuf::from));
    for dir in given.iter().filter(|path| path.is_dir()) {
        all.extend([dir.clone(), dir.join(ENVIRONMENT_FILE)]);
    }
    let behind_links = files.iter().filter_map(|file| file.canonicalize().ok());
    for file in files.iter().cloned().chain(behind_links) {
        all.extend([file.with_file_name(ENVIRONMENT_FILE), file.with_extension("env"), file]);
    }
    all.retain(|path| !is_system_directory(path));
    all
}

fn is_system_directory(path: &Path) -> bool {
    let is_usual = |part: Component<'_>| {
        part == Component::RootDir || SYSTEM_NAMES.split(' ').any(|name| part.as_os_str() == name)
    };
    path.canonicalize().is_ok_and(|path| path.components().all(is_usual))
}

/// systemd allows a wildcard in the name of an environment file.
fn matches(pattern: &Path) -> Vec<PathBuf> {
    let name = pattern.file_name().unwrap_or_default().as_encoded_bytes();
    let entries = pattern.parent().and_then(|dir| dir.read_dir().ok()).into_iter().flatten().flatten();
    let found =
        entries.filter(|entry| glob(name, entry.file_name().as_encoded_bytes())).map(|entry| entry.path());
    found.filter(|path| path.is_file()).chain([pattern.to_owned()]).collect()
}

fn named_in(config: &Config) -> impl Iterator<Item = &String> {
    let named = [
        &config.data_dir,
        &config.log_file,
        &config.tls.key_file,
        &config.consul.key_file,
        &config.vault.key_file,
        &config.server.snapshot_key_file,
        &config.client.host_volumes_dir,
    ];
    let backups = config.server.snapshot_schedule.iter().map(|schedule| &schedule.path);
    named.into_iter().chain(backups).chain(config.audit.sink.values().map(|sink| &sink.path))
}
