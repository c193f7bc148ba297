//! Which names of services a group's settings have.

use api::footprint::{Use, called_names};
use serde_json::json;

#[test]
fn only_a_word_in_the_place_of_a_host_is_a_call() {
    let env = json!({
        "URL": "postgres://app@db:5432/shop", "DB_HOST": "store", "POSTGRES_DB": "name", "CACHE": "cache:6379",
        "API": "http://api.example.com/web", "MAIL": "mail.service.consul",
    });
    let templates = json!([{ "EmbeddedTmpl": "{{ range nomadService \"queue\" }}{{ end }} plain words" }]);
    let group = json!({ "Tasks": [{ "Env": env, "Templates": templates }] });
    let job: api::job::Job = api::json::from_value(&json!({ "TaskGroups": [group] })).unwrap();
    let found = called_names(&job.into_model().unwrap().task_groups[0]);
    let with = |wanted| {
        Vec::from_iter(found.iter().filter(|(_, how)| **how == wanted).map(|(name, _)| name.as_str()))
    };
    assert_eq!(with(Use::ShortName), ["cache", "db", "store"]);
    assert_eq!(with(Use::Lookup), ["mail", "queue"]);
}
