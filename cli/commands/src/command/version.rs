//! `version`: print the Drover version, the compatible Nomad API version and the commit.

use crate::console::Console;
use crate::definition::Command;
use crate::flags;

flags! {
    #[derive(Debug)]
    struct VersionArgs {
        /// Arguments are ignored, as in Nomad.
        _ignored: Vec<String> = argument(),
    }
}

pub(super) fn command(revision: &'static str) -> Command {
    let run = async move |_: &VersionArgs, console: Console| {
        // Scripts read the first two lines, so the commit has a line of its own.
        let (version, compatible) = (runtime::DROVER_VERSION, runtime::COMPAT_VERSION);
        console
            .line(format!("Drover v{version}\nAPI compatible with Nomad v{compatible}\nRevision {revision}"));
        Ok(0)
    };
    Command::new("version", "Print the Drover version and the compatible Nomad API version", run).usage("")
}
