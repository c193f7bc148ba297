//! The files of a user's contexts: `NAME.json`, `NAME.pem` with the CA, and `current` with a name.

use super::{Context, ContextError, NONE, VARIABLE};
use crate::args::Connection;
use crate::user_file;
use gotext::text_file::TextFile;
use sorting::SliceOrder;
use std::fs;
use std::io::ErrorKind::{NotADirectory, NotFound, PermissionDenied};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

const CURRENT: &str = "current";

pub struct Store {
    dir: PathBuf,
    /// The value of [`VARIABLE`].
    chosen: Option<String>,
}

impl Store {
    /// The store below `XDG_CONFIG_HOME` or `HOME`. It need not exist yet.
    pub fn of(environment: impl Fn(&str) -> Option<String>) -> Result<Store, ContextError> {
        let set = |name| environment(name).filter(|value| !value.is_empty());
        let config = set("XDG_CONFIG_HOME").or_else(|| Some(set("HOME")? + "/.config"));
        let dir = Path::new(&config.ok_or(ContextError::NoHome)?).join("drover/contexts");
        let dir = std::path::absolute(&dir).map_err(ContextError::file(&dir))?;
        Ok(Store { dir, chosen: set(VARIABLE) })
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Saves the CA first, so that an interruption leaves no context without one.
    pub fn save(&self, name: &str, context: &Context, ca_pem: &str) -> Result<(), ContextError> {
        if context.has_ca {
            self.write(&self.file(name, "pem")?, ca_pem)?;
        }
        self.update(name, context)
    }

    /// Leaves the CA as it is.
    pub(super) fn update(&self, name: &str, context: &Context) -> Result<(), ContextError> {
        self.write(&self.file(name, "json")?, &format!("{:#}\n", serde_json::json!(context)))
    }

    pub fn make_current(&self, name: &str) -> Result<(), ContextError> {
        if name != NONE {
            self.read(name)?;
        }
        self.write(&self.dir.join(CURRENT), &format!("{name}\n"))
    }

    pub(crate) fn read(&self, name: &str) -> Result<Context, ContextError> {
        let path = self.file(name, "json")?;
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == NotFound => return Err(ContextError::Unknown(name.to_owned())),
            read => read.map_err(ContextError::file(&path))?,
        };
        let context = serde_json::from_str::<Context>(&text_of(&path, &bytes)?).ok();
        context.filter(|context| !context.addresses.is_empty()).ok_or(ContextError::Damaged(path))
    }

    pub(crate) fn connection(&self, name: &str) -> Result<Connection, ContextError> {
        Ok(Connection { context: name.to_owned(), ..self.read(name)?.connection(&self.file(name, "pem")?) })
    }

    /// The given name, or else that in the environment, or else the current one.
    pub(crate) fn in_use(&self, given: Option<&str>) -> Result<Option<String>, ContextError> {
        let name = match given.or(self.chosen.as_deref()) {
            Some(name) => name.to_owned(),
            None => self.current()?,
        };
        Ok(Some(name).filter(|name| !name.is_empty() && name != NONE))
    }

    pub(crate) fn names(&self) -> Result<Vec<String>, ContextError> {
        let entries = match fs::read_dir(&self.dir) {
            Err(error) if error.kind() == NotFound => return Ok(Vec::new()),
            read => read.map_err(ContextError::file(&self.dir))?,
        };
        let name = |entry: fs::DirEntry| Some(entry.file_name().to_str()?.strip_suffix(".json")?.to_owned());
        let mut names: Vec<_> = entries.flatten().filter_map(name).collect();
        names.order();
        Ok(names)
    }

    /// No other context becomes the current one, because the next command would go to a cluster that its user has not
    /// chosen.
    pub(crate) fn remove(&self, name: &str) -> Result<(), ContextError> {
        if self.current()? == name {
            self.make_current(NONE)?;
        }
        for path in [self.file(name, "json")?, self.file(name, "pem")?].iter().filter(|path| path.exists()) {
            fs::remove_file(path).map_err(ContextError::file(path))?;
        }
        Ok(())
    }

    pub(crate) fn file(&self, name: &str, extension: &str) -> Result<PathBuf, ContextError> {
        let is_plain = name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter));
        if !is_plain || !(1..=64).contains(&name.len()) || name == NONE {
            return Err(ContextError::InvalidName);
        }
        Ok(self.dir.join(format!("{name}.{extension}")))
    }

    fn current(&self) -> Result<String, ContextError> {
        let path = self.dir.join(CURRENT);
        match fs::read(&path) {
            // The `HOME` of a service is often another user's, or `/dev/null`.
            Err(error) if matches!(error.kind(), NotFound | NotADirectory | PermissionDenied) => {
                Ok(String::new())
            }
            read => Ok(text_of(&path, &read.map_err(ContextError::file(&path))?)?.trim().to_owned()),
        }
    }

    fn write(&self, path: &Path, text: &str) -> Result<(), ContextError> {
        let made = fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.dir);
        made.and_then(|()| user_file::write_atomically(path, text, 0o600)).map_err(ContextError::file(path))
    }
}

fn text_of(path: &Path, bytes: &[u8]) -> Result<String, ContextError> {
    TextFile::decode(bytes)
        .into_text()
        .map_err(|source| ContextError::Encoding { path: path.to_owned(), source })
}
