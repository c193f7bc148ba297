//! The task context in which templates are rendered, and the resolution of their paths.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use model::Node;
use sorting::Inserted;

use config::Template as Settings;
use workdir::{AllocDir, TaskDirs, clean};

use crate::node::live::LiveNode;
use crate::task::config::TaskSite;
use crate::task::interpolate::{Budget, Variables};
use crate::task::scope::Scope;
use crate::task::{identities, kept};

/// Name of the directory that an allocation's tasks share.
const SHARED: &str = "alloc";
/// The longest path that Linux takes.
const PATH_BYTES_MAX: usize = 4096;
/// The file with the environment in which the templates were rendered for the task's start.
pub(super) const ENVIRONMENT: &str = "held/template_environment.json";

pub(crate) struct Site {
    /// The allocation's directory.
    pub(crate) root: AllocDir,
    pub(crate) task: String,
    pub(crate) dirs: TaskDirs,
    /// The task's values, with the paths that the task itself sees.
    pub(crate) scope: Scope,
    /// The files with the task's identities and its Vault token, which change with each renewal.
    pub(crate) token_files: BTreeSet<PathBuf>,
    pub(crate) node: Arc<Node>,
    /// Namespace of the job.
    pub(crate) namespace: String,
    /// Region of the job.
    pub(crate) region: String,
    pub(crate) job: String,
    /// Id of the allocation.
    pub(crate) alloc: String,
    /// As it was at the task's start.
    pub(super) allocation: Arc<model::Allocation>,
    /// Services that the allocation registers before its tasks start.
    pub(crate) services: BTreeSet<String>,
    /// The group's services in the mesh.
    pub(super) mesh_names: BTreeSet<String>,
    /// The `client.template` configuration.
    pub(crate) settings: Arc<Settings>,
}

impl Site {
    pub(crate) fn of(site: &TaskSite, scope: Scope, node: &LiveNode) -> Self {
        let token_files = identities::files(&site.task).chain(["secrets/vault_token".to_owned()]);
        let region = if site.alloc.job.region.is_empty() { node.region() } else { &site.alloc.job.region };
        Site {
            root: site.dirs.alloc.clone(),
            task: site.task.name.clone(),
            dirs: site.dirs.clone(),
            allocation: Arc::clone(&site.alloc),
            scope,
            token_files: token_files.filter_map(|path| site.dirs.place("", &path).ok()).inserted(),
            node: node.now(),
            namespace: site.alloc.namespace.clone(),
            region: region.to_owned(),
            job: site.alloc.job_id.clone(),
            alloc: site.alloc.id.to_string(),
            services: BTreeSet::new(),
            mesh_names: site
                .alloc
                .group()
                .into_iter()
                .flat_map(|group| group.mesh_services())
                .map(|service| service.name.clone())
                .inserted(),
            settings: Arc::default(),
        }
    }

    pub(crate) fn variables<'a>(&'a self, budget: &'a Budget) -> Variables<'a> {
        self.scope.over(Variables::of_node(&self.node, &self.region, budget))
    }

    pub(super) fn keep_environment(&self) {
        kept::write_or_warn(&self.dirs, ENVIRONMENT, &self.scope.env);
    }

    /// Goes back to the variables of the task's start, if it has started. Its tokens may have been renewed since.
    pub(crate) fn restore_environment(&mut self) {
        if let Some(env) = kept::read(&self.dirs, ENVIRONMENT) {
            self.scope.env = env;
        }
    }

    /// Converts a path under a task directory, in the task's or the host's spelling, to the agent's view.
    fn known(&self, path: &Path) -> Option<PathBuf> {
        let own = Path::new(&self.task);
        let places = [
            ("NOMAD_ALLOC_DIR", PathBuf::from(SHARED)),
            ("NOMAD_TASK_DIR", own.join("local")),
            ("NOMAD_SECRETS_DIR", own.join("secrets")),
        ];
        let seen = places.into_iter().find_map(|(name, place)| {
            let rest = path.strip_prefix(self.scope.env.get(name).filter(|seen| !seen.is_empty())?).ok()?;
            Some(place.join(rest))
        });
        seen.or_else(|| path.strip_prefix(self.root.path()).ok().map(Path::to_owned))
    }

    /// Resolves a source or destination within the allocation directory. Paths without a known prefix are relative to
    /// the task directory.
    pub(crate) fn locate(&self, written: &str) -> Result<PathBuf, String> {
        let budget = Budget::of(PATH_BYTES_MAX);
        let text = self.variables(&budget).text(written);
        budget.check().map_err(|error| format!("{written:?}: {error}"))?;
        let path = Path::new(&text);
        let found = self.known(path).or_else(|| {
            let Some(path) = clean(path) else {
                // The path leaves the task's directory, as `../alloc` does.
                return Some(Path::new(&self.task).join(text.trim_start_matches('/')));
            };
            // An isolated task sees the shared directory at `/alloc`.
            let apart = self.scope.env.get("NOMAD_ALLOC_DIR").is_some_and(|seen| seen == "/alloc");
            Some(if apart && path.starts_with(SHARED) { path } else { Path::new(&self.task).join(path) })
        });
        found
            .and_then(|path| clean(&path))
            .ok_or_else(|| format!("{text:?} leads out of the allocation's directory"))
    }

    /// The path, if it is an absolute one outside of the allocation's directories.
    pub(super) fn on_machine(&self, written: &str) -> Option<PathBuf> {
        let path = PathBuf::from(self.variables(&Budget::of(PATH_BYTES_MAX)).text(written));
        (path.is_absolute() && self.known(&path).is_none()).then_some(path)
    }

    /// Resolves an absolute path passed to a template function.
    pub(super) fn locate_full(&self, written: &str) -> Result<PathBuf, String> {
        let path = Path::new(written);
        if !path.is_absolute() {
            let first = path.iter().next().unwrap_or_default().to_string_lossy();
            return Err(format!("failed to resolve target path: lstat {first}: no such file or directory"));
        }
        let found = self.known(path).and_then(|path| clean(&path));
        found.ok_or_else(|| format!("'{written}' is outside of sandbox"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn site(task_dir: &str) -> Site {
        let env = [
            ("NOMAD_ALLOC_DIR", "/a/alloc"),
            ("NOMAD_TASK_DIR", task_dir),
            ("NOMAD_SECRETS_DIR", "/secrets"),
        ];
        Site {
            job: "job".into(),
            root: AllocDir::at("/a".into()),
            task: "t".into(),
            dirs: TaskDirs::default(),
            scope: Scope {
                env: env.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
                ..Scope::default()
            },
            allocation: Arc::default(),
            token_files: BTreeSet::new(),
            node: Arc::default(),
            namespace: "default".into(),
            region: "global".into(),
            alloc: String::new(),
            services: BTreeSet::new(),
            mesh_names: BTreeSet::new(),
            settings: Arc::default(),
        }
    }

    #[test]
    fn task_and_host_paths_resolve_alike() {
        let site = site("/local");
        let located =
            |path: &str| site.locate(path).map(|path| path.display().to_string()).unwrap_or_default();
        for (path, place) in [
            ("local/x", "t/local/x"),
            ("${NOMAD_TASK_DIR}/x", "t/local/x"),
            ("${NOMAD_SECRETS_DIR}/x", "t/secrets/x"),
            ("${NOMAD_ALLOC_DIR}/data/x", "alloc/data/x"),
            ("alloc/x", "t/alloc/x"),
            ("/etc/x", "t/etc/x"),
            ("/a/t/local/x", "t/local/x"),
            ("../alloc/x", "alloc/x"),
            ("local/../../alloc/x", "alloc/x"),
            ("../../x", ""),
        ] {
            assert_eq!(located(path), place, "{path}");
        }
        assert_eq!(site.locate_full("/local/x").unwrap(), Path::new("t/local/x"));
        assert_eq!(site.locate_full("/etc/hostname").unwrap_err(), "'/etc/hostname' is outside of sandbox");
        assert!(site.locate_full("/local/../../../etc/hostname").is_err());
        assert!(site.locate_full("local/x").unwrap_err().ends_with("lstat local: no such file or directory"));
    }
}
