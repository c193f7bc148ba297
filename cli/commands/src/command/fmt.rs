//! `fmt`: rewrite job and configuration files in the canonical format.

use sorting::SliceOrder;

use crate::args::PROGRAM;
use crate::command::shared::usage_error;
use crate::console::{Console, Failure};
use crate::definition::{Command, Completion};
use crate::flags;
use crate::view;
use gotext::text_file::{ReadError, TextFile};
use std::path::{Path, PathBuf};

/// The command's name, for its help.
const NAME: &str = "fmt";

/// Extensions of the files to format.
const SUFFIXES: [&str; 2] = [".nomad", ".hcl"];

/// The name of standard input in diagnostics.
const STDIN: &str = "<stdin>";

/// The parser has the limit for the text, which takes twice the bytes in UTF-16.
const BYTES_MAX: u64 = 4 * jobspec::MAX_TEXT as u64;

/// Maximum directory depth.
const DEPTH_MAX: usize = 64;

flags! {
    /// `fmt` contacts no agent, so it has no general flags.
    #[derive(Debug)]
    struct FmtArgs {
        /// Change no files and exit with status 1 if any needs formatting. Overrides -write
        check: bool,
        /// List the files that need formatting. Default true
        list: Option<bool>,
        /// Process the files of subdirectories too
        recursive: bool,
        /// Overwrite the files with the formatted text. Default true
        write: Option<bool>,
        /// Files and directories; the current directory unless given. `-` is standard input.
        paths: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("fmt", "Rewrite job and configuration files in the canonical format", run)
        .usage("[options] [<path>...]")
        .example("-check -recursive jobs")
        .completes(Completion::JobFiles)
}

async fn run(args: &FmtArgs, console: Console) -> Result<u8, Failure> {
    let mut work = Formatter {
        console,
        check: args.check,
        list: args.list.unwrap_or(true),
        write: args.write.unwrap_or(true) && !args.check,
        recursive: args.recursive,
        failed: false,
        errors: Vec::new(),
    };
    match args.paths.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["-"] => {
            work.list = false;
            work.write = false;
            work.stdin()?;
        }
        [] => work.path(Path::new(".")),
        paths => paths.iter().for_each(|path| work.path(Path::new(path))),
    }
    if work.errors.is_empty() {
        return Ok(u8::from(work.failed));
    }
    let noun = if work.errors.len() == 1 { "error" } else { "errors" };
    let list: String = work.errors.iter().map(|error| format!("\t* {error}\n")).collect();
    Err(usage_error(NAME, &format!("{} {noun} occurred:\n{list}\n", work.errors.len())))
}

/// Options and results of one run.
struct Formatter {
    console: Console,
    check: bool,
    list: bool,
    write: bool,
    recursive: bool,
    /// A file failed `-check` or had a syntax error.
    failed: bool,
    /// Errors in finding, reading or writing files.
    errors: Vec<String>,
}

impl Formatter {
    fn stdin(&mut self) -> Result<(), Failure> {
        let read = TextFile::read(std::io::stdin().lock(), BYTES_MAX);
        let file = read.map_err(|error| Failure::new(format!("Failed to read standard input: {error}")))?;
        if let Err(why) = self.text(Path::new(STDIN), file) {
            self.errors.push(why);
        }
        Ok(())
    }

    fn path(&mut self, path: &Path) {
        let done = match std::fs::metadata(path) {
            Err(_) => Err(format!("No file or directory at {}", path.display())),
            Ok(data) if data.is_dir() => self.directory(path, 0),
            Ok(_) if !has_hcl_extension(path) => {
                Err(format!("Only .nomad and .hcl files can be processed using {PROGRAM} fmt"))
            }
            Ok(_) => self.file(path),
        };
        if let Err(why) = done {
            self.errors.push(why);
        }
    }

    fn directory(&mut self, path: &Path, depth: usize) -> Result<(), String> {
        if depth > DEPTH_MAX {
            return Err(format!("{}: more than {DEPTH_MAX} nested directories", path.display()));
        }
        let failed = |error: std::io::Error| format!("Failed to list {}: {error}", path.display());
        let mut entries: Vec<(String, bool)> = Vec::new();
        for entry in std::fs::read_dir(path).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            // Symbolic links to directories are not followed, because they may form a cycle.
            let is_dir = entry.file_type().map_err(failed)?.is_dir();
            entries.push((entry.file_name().to_string_lossy().into_owned(), is_dir));
        }
        entries.order();
        for (name, is_dir) in entries {
            let at = if path == Path::new(".") { PathBuf::from(&name) } else { path.join(&name) };
            let hidden = name.starts_with('.');
            if is_dir && self.recursive && !hidden {
                self.directory(&at, depth + 1)?;
            } else if !is_dir && !hidden && has_hcl_extension(&at) {
                self.file(&at)?;
            }
        }
        Ok(())
    }

    fn file(&mut self, path: &Path) -> Result<(), String> {
        let read =
            std::fs::File::open(path).map_err(ReadError::Io).and_then(|file| TextFile::read(file, BYTES_MAX));
        self.text(path, read.map_err(|error| format!("Failed to read file {}: {error}", path.display()))?)
    }

    fn text(&mut self, path: &Path, file: TextFile) -> Result<(), String> {
        // The canonical format is UTF-8 without a byte order mark.
        let is_plain = file.is_plain();
        let text = file.into_text().map_err(|error| format!("{}: {error}", path.display()))?;
        let laid_out = match jobspec::layout(&path.display().to_string(), &text) {
            Ok(laid_out) => laid_out,
            Err(diagnostics) => {
                for diagnostic in &diagnostics.list {
                    self.console.error(view::diagnostic::block(diagnostic, &text));
                }
                self.failed = true;
                return Ok(());
            }
        };
        if laid_out != text || !is_plain {
            if self.list {
                self.console.line(path.display().to_string());
            }
            if self.write {
                let failed = |error| format!("Failed to write file {}: {error}", path.display());
                crate::user_file::replace(path, laid_out.as_ref()).map_err(failed)?;
            }
            self.failed |= self.check;
        }
        if !self.list && !self.write {
            self.console.write(laid_out.as_bytes());
        }
        Ok(())
    }
}

fn has_hcl_extension(path: &Path) -> bool {
    let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    SUFFIXES.iter().any(|suffix| crate::user_file::has_ending(&name, suffix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn directories_are_walked_and_only_their_job_files_changed() {
        let dir = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            let path = dir.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        };
        let read = |name: &str| std::fs::read_to_string(dir.path().join(name)).unwrap();
        for name in ["a.hcl", "D.HCL", "sub/b.nomad", ".hidden/c.hcl", "note.txt"] {
            write(name, "a=1");
        }
        let path = dir.path().display().to_string();
        let args = |check, recursive| FmtArgs {
            check,
            list: Some(false),
            recursive,
            write: None,
            paths: vec![path.clone()],
        };
        assert_eq!(run(&args(true, true), Console::plain()).await, Ok(1));
        assert_eq!(read("a.hcl"), "a=1");
        assert_eq!(run(&args(false, false), Console::plain()).await, Ok(0));
        assert_eq!((read("a.hcl").as_str(), read("sub/b.nomad").as_str()), ("a = 1", "a=1"));
        assert_eq!(run(&args(false, true), Console::plain()).await, Ok(0));
        assert_eq!([read("sub/b.nomad"), read("D.HCL")], ["a = 1"; 2]);
        assert_eq!((read(".hidden/c.hcl").as_str(), read("note.txt").as_str()), ("a=1", "a=1"));
        write("sub/broken.hcl", "a {");
        assert_eq!(run(&args(false, true), Console::plain()).await, Ok(1));
    }

    #[tokio::test]
    async fn paths_that_cannot_be_formatted_are_listed() {
        let paths = ["no/such.hcl", "/dev/null"].map(str::to_owned).to_vec();
        let args = FmtArgs { check: false, list: None, recursive: false, write: None, paths };
        assert_eq!(
            run(&args, Console::plain()).await.unwrap_err().message,
            "2 errors occurred:\n\t* No file or directory at no/such.hcl\n\t* Only .nomad and .hcl files can be processed \
             using drover fmt\n\n\nFor additional help try 'drover fmt -help'"
        );
    }
}
