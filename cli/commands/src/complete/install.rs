//! Installs and removes completion in shell startup files.

use crate::args::PROGRAM;
use crate::console::{Console, Failure};
use crate::user_file;
use model::shell::word;
use std::path::{Path, PathBuf};

/// A shell and its startup files.
struct Shell {
    name: &'static str,
    /// Relative to the home directory. The first that exists is used, otherwise the first.
    files: &'static [&'static str],
    /// A path that shows that the user has this shell. Without it, the shell is skipped.
    sign: &'static str,
    /// The file contains only Drover's completion.
    own: bool,
    text: fn(&str) -> String,
}

const SHELLS: [Shell; 3] = [
    Shell { name: "bash", files: &[".bashrc", ".bash_profile"], sign: ".bashrc", own: false, text: bash },
    Shell { name: "zsh", files: &[".zshrc"], sign: ".zshrc", own: false, text: zsh },
    Shell {
        name: "fish",
        files: &[".config/fish/completions/drover.fish"],
        sign: ".config/fish",
        own: true,
        text: fish,
    },
];

/// zsh needs this line before it accepts bash's `complete`.
const ZSH_PREPARES: &str = "autoload -U +X bashcompinit && bashcompinit";

fn bash(program: &str) -> String {
    // The shell splits the line into words, and later the command that it names.
    format!("complete -C {} {PROGRAM}\n", word(program))
}

fn zsh(program: &str) -> String {
    format!("{ZSH_PREPARES}\ncomplete -o nospace -C {} {PROGRAM}\n", word(program))
}

fn fish(program: &str) -> String {
    format!(
        "function __complete_{PROGRAM}\n    set -lx COMP_LINE (commandline -cp)\n    test -z (commandline -ct)\n    \
         and set COMP_LINE \"$COMP_LINE \"\n    {program}\nend\ncomplete -f -c {PROGRAM} -a \"(__complete_{PROGRAM})\"\n"
    )
}

/// Installs or removes completion for the user's shells and prints each change.
pub fn run(install: bool, console: Console) -> Result<u8, Failure> {
    let home = std::env::home_dir().filter(|home| home.is_dir());
    let home = home.ok_or_else(|| Failure::new("There is no home directory to install into"))?;
    let program = std::env::current_exe()
        .map_err(|error| Failure::new(format!("Failed to find the path of this binary: {error}")))?;
    for sentence in change(&home, &program.display().to_string(), install)? {
        console.line(sentence);
    }
    Ok(0)
}

fn change(home: &Path, program: &str, install: bool) -> Result<Vec<String>, Failure> {
    let (mut done, mut installed) = (Vec::new(), false);
    for shell in &SHELLS {
        let file = file_of(shell, home);
        let text = (shell.text)(&word(program)).into_bytes();
        let failed =
            |error: std::io::Error| Failure::new(format!("Failed to change {}: {error}", file.display()));
        let before = match std::fs::read(&file) {
            Ok(before) => before,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(failed(error)),
        };
        let begins_a_line = |at: usize| at == 0 || before[at - 1] == b'\n';
        let place = (0..before.len()).find(|at| begins_a_line(*at) && before[*at..].starts_with(&text));
        let there = place.is_some();
        installed |= there;
        if install && !there && home.join(shell.sign).exists() {
            if let Some(directory) = file.parent() {
                std::fs::create_dir_all(directory).map_err(failed)?;
            }
            let gap = if before.is_empty() || before.ends_with(b"\n") { "" } else { "\n" };
            let after = if shell.own { text } else { [&before, gap.as_bytes(), &text].concat() };
            user_file::replace(&file, &after).map_err(failed)?;
            done.push(format!("Installed for {} in {}", shell.name, file.display()));
        } else if let Some(at) = place.filter(|_| !install) {
            if shell.own {
                std::fs::remove_file(&file).map_err(failed)?;
            } else {
                user_file::replace(&file, &[&before[..at], &before[at + text.len()..]].concat())
                    .map_err(failed)?;
            }
            done.push(format!("Uninstalled for {} from {}", shell.name, file.display()));
        }
    }
    if done.is_empty() {
        return Err(Failure::new(match install {
            true if installed => "Nothing to install: completion is already installed",
            true => {
                "Nothing to install: found none of ~/.bashrc, ~/.zshrc and ~/.config/fish; create that of your shell"
            }
            false => "Nothing to uninstall: completion is not installed for the binary at this path",
        }));
    }
    Ok(done)
}

fn file_of(shell: &Shell, home: &Path) -> PathBuf {
    let found = shell.files.iter().map(|file| home.join(file)).find(|file| file.exists());
    found.unwrap_or_else(|| home.join(shell.files[0]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_with_a_space_and_a_file_in_another_encoding_work() {
        let home = tempfile::tempdir().unwrap();
        let (program, file) = (home.path().join("my echo"), home.path().join(".bashrc"));
        std::os::unix::fs::symlink("/bin/echo", &program).unwrap();
        std::fs::write(&file, b"# caf\xe9\n").unwrap();
        change(home.path(), program.to_str().unwrap(), true).unwrap();
        let script = r#"complete() { eval "$2" works; }; . "$0""#;
        let output = std::process::Command::new("sh").args(["-c", script]).arg(&file).output().unwrap();
        assert_eq!(output.stdout, b"works\n");
        change(home.path(), program.to_str().unwrap(), false).unwrap();
        assert_eq!(std::fs::read(&file).unwrap(), b"# caf\xe9\n");
    }

    #[test]
    fn a_line_that_the_user_has_turned_off_or_changed_is_not_ours() {
        let home = tempfile::tempdir().unwrap();
        let (file, theirs) = (home.path().join(".bashrc"), "# complete -C /bin/drover drover\nalias a=b\n");
        std::fs::write(&file, theirs).unwrap();
        assert!(change(home.path(), "/bin/drover", false).is_err());
        change(home.path(), "/bin/drover", true).unwrap();
        change(home.path(), "/bin/drover", false).unwrap();
        assert_eq!(std::fs::read_to_string(&file).unwrap(), theirs);
    }

    #[test]
    fn completion_can_be_installed_and_removed() {
        let home = tempfile::tempdir().unwrap();
        let read = |name: &str| std::fs::read_to_string(home.path().join(name)).unwrap();
        assert!(change(home.path(), "/bin/drover", true).is_err(), "no shell is set up");
        std::fs::write(home.path().join(".bashrc"), "alias a=b").unwrap();
        std::fs::create_dir_all(home.path().join(".config/fish")).unwrap();
        assert_eq!(change(home.path(), "/bin/drover", true).unwrap().len(), 2);
        assert_eq!(read(".bashrc"), "alias a=b\ncomplete -C /bin/drover drover\n");
        assert!(read(".config/fish/completions/drover.fish").contains("\n    /bin/drover\nend\n"));
        assert!(!home.path().join(".zshrc").exists());
        assert!(change(home.path(), "/bin/drover", true).is_err(), "twice");
        assert_eq!(change(home.path(), "/bin/drover", false).unwrap().len(), 2);
        assert_eq!(read(".bashrc"), "alias a=b\n");
        assert!(!home.path().join(".config/fish/completions/drover.fish").exists());
        assert!(change(home.path(), "/bin/drover", false).is_err());
    }
}
