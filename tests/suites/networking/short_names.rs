//! What a short name means when two jobs have a service of that name.

use crate::setups::own_machine::Machine;

fn job(id: &str, databases: u8, address: &str) -> String {
    let task = "task \"t\" {\ndriver = \"exec\"\nkill_timeout = \"100ms\"\nconfig {\ncommand = \"/bin/sleep\"\nargs = [\"600\"]\n}\n}";
    let database = format!(
        "group \"db\" {{\ncount = {databases}\nservice {{\nname = \"db\"\naddress = \"{address}\"\n}}\n{task}\n}}"
    );
    let database = if address.is_empty() { "" } else { &database };
    format!(
        "job \"{id}\" {{\n{database}\ngroup \"web\" {{\nnetwork {{ mode = \"bridge\" }}\n{task}\n}}\n}}\n"
    )
}

#[test]
fn a_name_leads_to_the_own_job_or_nowhere() {
    let Some(machine) = Machine::start_with("", "", "discovery { short_names = true }") else { return };
    let run = |text: String| machine.sh(&format!("$drover job run -detach - <<'END'\n{text}END")).ok();
    let await_addresses = |id: &str, addresses: &str| {
        let lines = format!("$drover alloc exec -i=false -t=false -job -group web {id} cat /etc/hosts");
        machine.until(
            &format!("echo \"<$({lines} | awk '/^[0-9]/ && $2 == \"db\" {{ print $1 }}' | sort | xargs)>\""),
            &format!("<{addresses}>"),
        );
    };
    run(job("alpha", 1, "192.0.2.11"));
    run(job("beta", 0, "192.0.2.12"));
    run(job("report", 0, ""));
    await_addresses("report", "192.0.2.11");
    await_addresses("beta", "255.255.255.255");
    run(job("beta", 1, "192.0.2.12"));
    await_addresses("report", "192.0.2.11 192.0.2.12");
    await_addresses("beta", "192.0.2.12");
    await_addresses("alpha", "192.0.2.11");
    // The database becomes another job's, and the same task runs on.
    run(job("beta", 0, ""));
    await_addresses("beta", "192.0.2.11");
}
