//! The keys of a job that the two programs, or two releases of Nomad, do not share. Pure.

use std::collections::BTreeSet;

use api::job::Job;
use commands::http::Whole;
use serde_json::{Value, json};

use super::cluster::{decode, text};
use super::decide::is_blank;
use super::job;

/// A group's times up to Nomad 1.9, with their fields in `Disconnect`.
const OLDER_TIMES: [(&str, &str); 2] =
    [("MaxClientDisconnect", "LostAfter"), ("StopAfterClientDisconnect", "StopOnClientAfter")];
/// The opposite of `Disconnect.Replace`.
const NO_REPLACEMENT: &str = "PreventRescheduleOnLost";
/// Fields that a cluster derives from others, or that have not had an effect since before Nomad 1.4.
const IDLE: [&str; 5] = ["ForcedTime", "VaultGrace", "IOPS", "CreateIndex", "ModifyIndex"];

/// Rewrites the older keys of each group as a `disconnect` block. As in Nomad, they take precedence.
pub(super) fn to_newer(job: &mut Value) {
    drop_older_fillers(job);
    for group in each(job, "TaskGroups") {
        for (old, new) in OLDER_TIMES {
            if let Some(time) = take(group, old) {
                group["Disconnect"][new] = time;
            }
        }
        if take(group, NO_REPLACEMENT).is_some() {
            group["Disconnect"]["Replace"] = json!(false);
        }
    }
}

/// Removes what older releases store in a system job without being asked, and what newer ones refuse.
fn drop_older_fillers(job: &mut Value) {
    // The servers report a job that cannot be decoded.
    let Some(read) = decode::<Job>(job).ok().filter(job::is_on_every_node) else { return };
    each(job, "TaskGroups").for_each(|group| drop(take(group, "ReschedulePolicy")));
    // A group without a block would inherit the zeros. That of `MaxParallel` keeps its updates all at once.
    let is_inherited = !job::is_batch(&read) && job::groups(&read).iter().any(|group| group.update.is_none());
    if let Some(update) = job["Update"].as_object_mut().filter(|_| is_inherited) {
        update.retain(|field, value| field == "MaxParallel" || !is_blank(value));
    }
}

/// The reverse of [`to_newer`], for a Nomad before 1.8. What has no older form stays, so that [`lost`] names it.
pub(super) fn to_older(job: &mut Value) {
    for group in each(job, "TaskGroups").filter(|group| group["Disconnect"].is_object()) {
        for (old, new) in OLDER_TIMES {
            group[old] = take(&mut group["Disconnect"], new).unwrap_or_default();
        }
        group[NO_REPLACEMENT] = json!(group["Disconnect"]["Replace"].take() == false);
        if group["Disconnect"]["Reconcile"] == "best_score" {
            take(&mut group["Disconnect"], "Reconcile");
        }
    }
}

/// Says what becomes of the keys of a job of Nomad's that Drover does not have.
pub(super) fn of_nomad(job: &Whole<Job>) -> Vec<String> {
    let mut notes = Vec::new();
    for group in job::groups(job) {
        let older = OLDER_TIMES.iter().map(|(old, _)| *old).chain([NO_REPLACEMENT]);
        let [lost, stop] = [group.max_client_disconnect, group.stop_after_client_disconnect]
            .map(|time| time.is_some_and(|time| time.0 != 0));
        let older = older.zip([lost, stop, group.prevent_reschedule_on_lost == Some(true)]);
        let older =
            Vec::from_iter(older.filter(|(_, is_set)| *is_set).map(|(field, _)| key_of(field))).join(" and ");
        notes.extend((!older.is_empty()).then(|| format!(
            "group {:?} gets a disconnect block for {older}; change its file too, because `job run` ignores the \
                 older form", text(&group.name))));
    }
    let with_policies =
        job::tasks(job).filter(|task| task.vault.as_ref().is_some_and(|vault| !vault.policies.is_empty()));
    notes.extend(with_policies.map(|task| format!(
            "task {:?}: vault.policies has no effect on Drover; give those policies to a role in Vault, and name it \
             in vault.role", text(&task.name))));
    notes.extend(lost(job.json(), &json!(**job), "Drover"));
    notes
}

/// Takes out what only Drover has, and names it. A rolling restart becomes a plain one.
pub(super) fn strip_drovers(job: &mut Value) -> BTreeSet<&'static str> {
    let mut found = BTreeSet::new();
    found.extend(take(job, "DependsOn").map(|_| "depends_on"));
    found.extend(take(&mut job["ParameterizedJob"], "MaxRunning").map(|_| "parameterized.max_running"));
    for group in each(job, "TaskGroups") {
        found.extend(take(group, "DependsOn").map(|_| "depends_on"));
        found.extend(take(group, "Protected").map(|_| "protected"));
        let volumes = group.get_mut("Volumes").and_then(Value::as_object_mut).into_iter().flatten();
        for (_, volume) in volumes {
            found.extend(take(volume, "Create").map(|_| "volume.create"));
            found.extend(take(volume, "Shared").map(|_| "volume.shared"));
            found.extend(take(volume, "Cache").map(|_| "volume.cache"));
        }
        let disk = group.get_mut("EphemeralDisk");
        found.extend(disk.and_then(|disk| take(disk, "Cache")).map(|_| "ephemeral_disk.cache"));
        found.extend(each(group, "Tasks").filter_map(|task| take(task, "PreStop")).map(|_| "pre_stop"));
        let clean_exits = |owner: &mut Value| {
            take(owner.get_mut("RestartPolicy")?, "CleanExitIsNormal").map(|_| "restart.clean_exit_is_normal")
        };
        found.extend(clean_exits(group));
        found.extend(each(group, "Tasks").filter_map(clean_exits));
        found.extend(take(&mut group["Migrate"], "Surge").map(|_| "migrate.surge"));
        for template in each(group, "Tasks")
            .flat_map(|task| each(task, "Templates"))
            .filter(|template| template["ChangeMode"] == "rolling")
        {
            template["ChangeMode"] = json!("restart");
            found.insert("change_mode = \"rolling\"");
        }
    }
    found
}

/// Names the fields that are set in `sent`, and that a cluster's form of the same job does not have at all.
pub(super) fn lost(sent: &Value, kept: &Value, cluster: &str) -> Option<String> {
    let mut paths = BTreeSet::new();
    find_lost(sent, Some(kept), "", &mut paths);
    (!paths.is_empty()).then(|| {
        format!(
            "{cluster} does not have these fields, and ignores them: {}",
            Vec::from_iter(paths).join(", ")
        )
    })
}

fn find_lost(sent: &Value, kept: Option<&Value>, path: &str, paths: &mut BTreeSet<String>) {
    match sent {
        // The cluster knows the field, and has its own reason to leave it empty.
        _ if kept.is_some_and(is_blank) => {}
        Value::Object(fields) => {
            for (field, value) in fields.iter().filter(|(field, _)| !IDLE.contains(&field.as_str())) {
                find_lost(value, kept.and_then(|kept| kept.get(field)), &format!("{path}.{field}"), paths);
            }
        }
        Value::Array(all) if kept.is_some() => {
            let pairs = all.iter().zip(kept.and_then(Value::as_array).into_iter().flatten());
            pairs.for_each(|(sent, kept)| find_lost(sent, Some(kept), path, paths));
        }
        _ => paths
            .extend((kept.is_none() && !is_blank(sent) && sent != "default").then(|| path[1..].to_owned())),
    }
}

fn each<'a>(holder: &'a mut Value, field: &str) -> impl Iterator<Item = &'a mut Value> + use<'a> {
    holder.get_mut(field).and_then(Value::as_array_mut).into_iter().flatten().filter(|one| one.is_object())
}

/// Removes a field, and returns it if it was set.
fn take(holder: &mut Value, field: &str) -> Option<Value> {
    holder.as_object_mut()?.remove(field).filter(|value| !is_blank(value))
}

/// A field's key in a job file.
fn key_of(field: &str) -> String {
    let letters =
        field.chars().flat_map(|one| [one.is_uppercase().then_some('_'), Some(one.to_ascii_lowercase())]);
    letters.flatten().skip(1).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_nomad(job: &Value) -> Vec<String> {
        super::of_nomad(&decode(job).unwrap())
    }

    #[test]
    fn older_keys_are_translated_both_ways_and_named() {
        let group = json!({"MaxClientDisconnect": 5, "PreventRescheduleOnLost": true, "Disconnect": null});
        let mut job =
            json!({"TaskGroups": [group, {"StopAfterClientDisconnect": 7}, {"MaxClientDisconnect": 0}]});
        assert!(of_nomad(&job)[0].contains("for max_client_disconnect and prevent_reschedule_on_lost;"));
        to_newer(&mut job);
        let blocks = Vec::from_iter(
            job["TaskGroups"].as_array().unwrap().as_slice().iter().map(|group| &group["Disconnect"]),
        );
        assert_eq!(
            json!(blocks),
            json!([{"LostAfter": 5, "Replace": false}, {"StopOnClientAfter": 7}, null])
        );
        assert!(of_nomad(&job).is_empty());
        to_older(&mut job);
        let [first, second, _] = job["TaskGroups"].as_array().unwrap().as_slice() else { panic!("{job}") };
        assert!(first["MaxClientDisconnect"] == 5 && first[NO_REPLACEMENT] == true, "{first}");
        assert!(second["StopAfterClientDisconnect"] == 7 && second[NO_REPLACEMENT] == false, "{second}");
    }

    #[test]
    fn an_older_system_job_is_valid() {
        let group = json!({"Name": "g", "ReschedulePolicy": {"Attempts": 0}, "Tasks": [{"Name": "t", "Driver": "exec"}]});
        let update = json!({"MaxParallel": 0, "Stagger": 0, "HealthCheck": "", "HealthyDeadline": 0});
        let mut job = json!({"ID": "a", "Type": "system", "Update": update, "TaskGroups": [group]});
        to_newer(&mut job);
        api::json::from_value::<api::job::Job>(&job).unwrap().into_model().unwrap().validate().unwrap();
    }

    #[test]
    fn what_one_side_lacks_is_named() {
        let task = json!({"Vault": {"Policies": ["p"]}, "Later": {"On": true}, "Unset": 0});
        let notes = of_nomad(&json!({"TaskGroups": [{"Tasks": [task]}]}));
        assert!(
            notes[0].contains("vault.policies") && notes[1].ends_with(": TaskGroups.Tasks.Later.On"),
            "{notes:?}"
        );

        let tasks = json!([{"Templates": [{"ChangeMode": "rolling"}]}]);
        let group = json!({"DependsOn": [{}], "Migrate": {"Surge": true}, "Tasks": tasks});
        let mut job = json!({"ParameterizedJob": {"MaxRunning": 1}, "TaskGroups": [group]});
        assert_eq!([strip_drovers(&mut job).len(), strip_drovers(&mut job).len()], [4, 0]);
    }
}
