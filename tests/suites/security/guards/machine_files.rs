//! An isolated task reads of the machine what its user reads outside, and its own directories work all the same.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::process::Command;

use crate::nodes::hosts::can;
use crate::setups::agent::{Agent, Done, eventually};

/// Two kinds of `/etc` that only the agent's mount namespace sees: that of a usual machine, and that of a container.
const PLAIN: &str = "cp -a /etc $TMPDIR/etc; mount --bind $TMPDIR/etc /etc";
const OVERLAY: &str =
    "mkdir $TMPDIR/ram; mount -t tmpfs none $TMPDIR/ram; cd $TMPDIR/ram; mkdir lower upper work
    cp -a /etc/. lower; mount -t overlay none -o lowerdir=lower,upperdir=upper,workdir=work /etc; cd /";
/// Makes `/etc` too large to be copied.
const LARGE: &str = "truncate -s 1G /etc/large";
/// Prints the files of the list that can be opened.
const READS: &str =
    "while read -r file; do if true 2>/dev/null <\"$file\"; then echo \"$file\"; fi; done </etc/list";
const AS_ROOT: &str = "setpriv --reuid 0 --regid 0 --groups 0,4242";

struct Machine(Agent);

impl Machine {
    fn start(prepare: &str, flags: &[&str], config: &str) -> Option<Machine> {
        can("[ $(id -u) = 0 ] && which setpriv nsenter && id daemon && unshare --mount true").then(|| {
            let script = format!("umask 022\n{prepare}\nexec \"$@\"");
            let wrapper = ["unshare", "--mount", "sh", "-ec", &script, "sh"];
            let agent = Agent::start_under(&wrapper, &[&["-dev"], flags].concat(), config);
            agent.wait_for_node();
            Machine(agent)
        })
    }

    fn outside(&self, script: &str) -> String {
        let words = ["--mount", "--target", &self.0.pid().to_string(), "sh", "-ec", script];
        Done(Command::new("nsenter").args(words).output().unwrap()).ok()
    }

    /// Starts a job whose task runs the script and then waits. Returns what the script has printed.
    fn run(&self, name: &str, [group, task, config]: [&str; 3], script: &str) -> String {
        let script = format!("{script}; echo end; exec sleep 600");
        self.0.submit(&format!(
            "job {name:?} {{\ngroup \"g\" {{\n{group}\ntask \"t\" {{\ndriver = \"exec\"\nkill_timeout = \"100ms\"\n{task}\n\
             config {{\ncommand = \"/bin/sh\"\nargs = [\"-c\", {script:?}]\n{config}\n}}\n}}\n}}\n}}"
        ));
        eventually("the task's output", || {
            let printed = self.0.run(&["alloc", "logs", "-job", name]).text();
            let running = self.0.get(&format!("/v1/job/{name}/allocations"))[0]["ClientStatus"] == "running";
            printed.strip_suffix("end\n").filter(|_| running).map(str::to_owned)
        })
    }

    fn inside(&self, job: &str, script: &str) -> String {
        self.0.run(&["alloc", "exec", "-job", job, "/bin/sh", "-ec", script]).ok()
    }
}

/// A script that makes a file of every owner, group and mode, in a directory of every owner, group and mode.
fn every_permission(top: &str) -> String {
    let mut script = format!("mkdir -p {top}; cd {top}\n");
    let owners = ["root:0", "root:4242", "nobody:0", "daemon:4243"];
    for (owner, mode) in owners.iter().flat_map(|owner| [700, 750, 705, 711, 755].map(|mode| (owner, mode))) {
        writeln!(script, "mkdir -m {mode} {owner}-{mode}; chown {owner} {owner}-{mode}").unwrap();
    }
    for (owner, mode) in owners.iter().flat_map(|owner| [0, 600, 640, 604, 644].map(|mode| (owner, mode))) {
        let name = format!("file-{owner}-{mode}");
        writeln!(script, "for dir in ./ */; do echo x >$dir/{name}; done").unwrap();
        writeln!(script, "chown {owner} {name} */{name}; chmod {mode} {name} */{name}").unwrap();
    }
    script + "cd /\n"
}

fn reads_what_its_user_reads_outside(etc: &str) {
    let prepare = format!(
        "{etc}\necho keys:x:4242:daemon >>/etc/group; mkdir /etc/mounted
        mount -t tmpfs none /etc/mounted; mount -t tmpfs none /usr/src
        {}{}{}
        for mode in 600 644; do echo x >/etc/bound$mode; mount --bind /etc/made/file-root:0-$mode /etc/bound$mode; done
        find /etc/ /usr/src -type f ! -path '/etc/drover/*' ! -name drover >$TMPDIR/list
        find /proc/sys/kernel /proc/sys/vm /proc/[a-z]*info /sys/kernel/slab/kmalloc-8/ /sys/devices/virtual/dmi \
            -type f -perm -u=r ! -perm -o=r >>$TMPDIR/list || true
        echo /etc/later >>$TMPDIR/list; cp $TMPDIR/list /etc/list",
        every_permission("/etc/made"),
        every_permission("/etc/mounted"),
        every_permission("/usr/src"),
    );
    let Some(machine) = Machine::start(&prepare, &[], "") else { return };
    let at_start = ["nobody", "daemon"]
        .map(|user| (user, machine.run(user, ["", &format!("user = {user:?}"), ""], READS)));
    machine.outside("umask 077; echo x >/etc/later");
    for (user, at_start) in at_start {
        let allowed = machine.outside(&format!(
            "setpriv --reuid {user} --regid $(id -g {user}) --init-groups sh -c '{READS}'"
        ));
        assert!(allowed.contains("/etc/passwd\n") && !allowed.contains("/etc/later\n"), "{allowed}");
        let takes_over = format!(
            "chown -R {user} /etc/made /etc/later || true; chmod -R a+rx /etc/made /etc/later || true"
        );
        for (way, read) in [
            ("at its start", at_start),
            ("in a command", machine.inside(user, READS)),
            ("as root", machine.inside(user, &format!("{AS_ROOT} sh -c '{READS}'"))),
            ("as the owner", machine.inside(user, &format!("{takes_over}; {READS}"))),
        ] {
            let [read, allowed] = [&read, &allowed].map(|text| text.lines().collect::<BTreeSet<_>>());
            let (more, fewer): (Vec<_>, Vec<_>) =
                (read.difference(&allowed).collect(), allowed.difference(&read).collect());
            assert!(more.is_empty() && fewer.is_empty(), "{user} {way} reads {more:?}, and not {fewer:?}");
        }
    }
}

#[test]
fn an_exec_task_reads_what_its_user_reads_outside() {
    reads_what_its_user_reads_outside(PLAIN);
}

#[test]
fn an_exec_task_reads_no_more_if_the_machine_is_a_container() {
    reads_what_its_user_reads_outside(OVERLAY);
    reads_what_its_user_reads_outside(&format!("{OVERLAY}\n{LARGE}"));
}

#[test]
fn an_exec_task_keeps_its_capabilities_for_its_own_files() {
    let group = "volume \"v\" {\ntype = \"host\"\nsource = \"v\"\n}";
    let task = "volume_mount {\nvolume = \"v\"\ndestination = \"/etc/closed/volume\"\n}
        template {\ndata = \"rendered\"\ndestination = \"etc/closed/own\"\n}";
    let script = format!(
        "cd /etc/closed; cat own volume/key; ls; echo x >volume/new && chown daemon volume/new /local && {AS_ROOT} id -u
        mkdir /etc/new && echo x >>/etc/passwd && echo changed"
    );
    for (etc, changed) in [(PLAIN, "changed\n"), (OVERLAY, "changed\n"), (&format!("{OVERLAY}\n{LARGE}"), "")]
    {
        let volume = tempfile::tempdir().unwrap();
        let at = volume.path().display();
        let prepare = format!(
            "{etc}\nmkdir -m 700 /etc/closed; touch /etc/closed/secret; echo key >{at}/key; chmod 600 {at}/key"
        );
        let config = format!("client {{\nhost_volume \"v\" {{ path = \"{at}\" }}\n}}");
        let Some(machine) = Machine::start(&prepare, &[], &config) else { return };
        assert_eq!(
            machine.run("own", [group, task, ""], &script),
            format!("renderedkey\nown\nvolume\n0\n{changed}"),
            "{etc}"
        );
    }
}

#[test]
fn only_the_operator_grants_an_exec_task_a_closed_file() {
    let prepare = format!(
        "{PLAIN}\numask 077; mkdir /etc/closed; for name in closed/named named other; do echo $name >/etc/$name; done"
    );
    let named = ["/bin", "/etc", "/lib", "/lib64", "/usr", "/etc/named", "/etc/closed/named"];
    let config = format!(
        "client {{\nchroot_env {{\n{}}}\n}}\nplugin \"exec\" {{\nconfig {{ allow_caps = [\"all\"] }}\n}}",
        named.map(|path| format!("{path:?} = {path:?}\n")).concat()
    );
    let Some(machine) = Machine::start(&prepare, &[], &config) else { return };
    let script = "cd /etc; cat closed/named named other";
    assert_eq!(machine.run("usual", [""; 3], script), "closed/named\nnamed\n");
    assert_eq!(
        machine.run("granted", ["", "", "cap_add = [\"dac_read_search\"]"], script),
        "closed/named\nnamed\nother\n"
    );
}

#[test]
fn the_agents_configuration_and_variables_are_hidden_wherever_they_lie() {
    let prepare = format!(
        "{PLAIN}\nmount -t tmpfs none /usr/src; cd /etc; mkdir -p drover real elsewhere default; ln -s real site
        for file in drover/drover.env foo.hcl foo.env real/a.hcl real/a.hcl.bak elsewhere/linked elsewhere/variables \
            elsewhere/unit.conf elsewhere/of-unit.1 default/b.hcl default/public /usr/src/c.hcl /usr/src/drover.env; do
            echo \"# marked $file\" >$file
        done
        ln -s ../elsewhere/linked real/b.hcl; ln -s ../elsewhere/variables real/drover.env; cd /
        mkdir $TMPDIR/bin; export PATH=$TMPDIR/bin:$PATH INVOCATION_ID=1
        printf '#!/bin/sh\\necho \"%s\"\\necho \"%s\"' DropInPaths=/etc/elsewhere/unit.conf \
            'EnvironmentFiles=/etc/elsewhere/of-unit.* (ignore_errors=yes)' >$TMPDIR/bin/systemctl
        chmod +x $TMPDIR/bin/systemctl"
    );
    let flags =
        ["-config=/etc/foo.hcl", "-config=/etc/site", "-config=/etc/default", "-config=/usr/src/c.hcl"];
    let config = "client {\noptions { \"user.denylist\" = \"bin\" }\n}";
    let Some(machine) = Machine::start(&prepare, &flags, config) else { return };
    for user in ["nobody", "root"] {
        machine.run(user, ["", &format!("user = {user:?}"), ""], "true");
    }
    machine.outside("echo '# marked later' >/etc/drover.env");
    for user in ["nobody", "root"] {
        assert_eq!(
            machine.inside(user, "grep -rhs '^# marked' /etc /usr/src || true"),
            "# marked default/public\n"
        );
    }
}

#[test]
fn a_program_that_only_its_group_may_run_starts_from_a_directory_that_is_read_only() {
    let prepare = format!(
        "{OVERLAY}\n{LARGE}\nprintf '#!/bin/sh\\necho ran' >/etc/tool; chown root:daemon /etc/tool; chmod 750 /etc/tool"
    );
    let Some(machine) = Machine::start(&prepare, &[], "") else { return };
    machine.run("tool", ["", "user = \"daemon\"", ""], "true");
    assert_eq!(machine.0.run(&["alloc", "exec", "-job", "tool", "/etc/tool"]).ok(), "ran\n");
}
