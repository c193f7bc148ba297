//! The kinds of input, and what is done with those that are no jobs.

use std::hint::black_box;

use acl::{Capability, Rights};
use anyhow::{anyhow, ensure};
use model::csi::{Replaced, Volume};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::job;
use crate::meter::Meter;
use crate::server::Server;
use crate::site::{self, Site, parsed};

/// A subject whose work is quadratic, to show that the check finds that. It runs only when it is named.
pub(crate) const PLANTED: &str = "planted";
/// The default of `limits.http_max_body_bytes`.
const BODY_MAX: usize = 2 << 20;

/// The error is the refusal.
pub(crate) type Played = Result<(), String>;
type Play = fn(&str, &mut Meter) -> Played;

pub(crate) struct Subject {
    pub(crate) name: &'static str,
    /// A valid input, from which the others grow.
    pub(crate) base: Value,
    pub(crate) sites: Vec<Site>,
    /// Its type in the OpenAPI document. Without one, `base` has to show all that the input can hold.
    schema: Option<&'static str>,
    play: Play,
}

/// The subjects, still without their sites.
pub(crate) fn all() -> Vec<Subject> {
    let bases = parsed(include_str!("../inputs/bases.json"));
    let subject = |name, schema, play: Play| Subject {
        name,
        base: bases[name].clone(),
        sites: Vec::new(),
        schema,
        play,
    };
    let job = |name| {
        let mut own = Subject { name, ..subject("job", Some("JobInput"), job::play) };
        own.base["Type"] = json!(name);
        own
    };
    vec![
        job("service"),
        job("batch"),
        job("system"),
        subject("chain", None, job::chain),
        subject("csi-volume", Some("CsiVolumeInput"), csi_volume),
        subject("host-volume", Some("HostVolumeInput"), host_volume),
        subject("acl-policy", None, acl_policy),
        subject("sentinel-policy", None, sentinel_policy),
        subject("device-file", None, device_file),
        Subject { base: json!({ "nodes": ["#"] }), ..subject("outage", None, outage) },
        Subject { base: json!({ "copied": ["#"], "searched": ["#"] }), ..subject(PLANTED, None, planted) },
    ]
}

impl Subject {
    pub(crate) fn play(&self, input: &str, meter: &mut Meter) -> Played {
        (self.play)(input, meter)
    }

    /// Fails if the base is refused or not placed, because no case would then reach the later stages.
    pub(crate) fn find_sites(&mut self) -> anyhow::Result<()> {
        match self.schema {
            Some(name) => site::of_schema(&json!({ "$ref": name }), Site::default(), &mut self.sites),
            None => site::of_example(&self.base, Site::default(), &mut self.sites),
        }
        // A field's deeper sites are often in blocks that are refused.
        self.sites.sort_by_key(|site| site.path.len());
        let base = crate::case::numbered(&self.base.to_string(), 0);
        let mut meter = Meter::default();
        self.play(&base, &mut meter).map_err(|why| anyhow!("the base of {} is refused: {why}", self.name))?;
        let is_run = meter.stages.contains_key("run: apply");
        ensure!(!is_run || meter.reported > 0, "the base of {} gets no allocation", self.name);
        Ok(())
    }
}

/// Reads the body of a request.
pub(crate) fn decode<T: DeserializeOwned>(input: &str, meter: &mut Meter) -> Result<T, String> {
    if input.len() > BODY_MAX {
        return Err("past limits.http_max_body_bytes".to_owned());
    }
    meter.stage("decode", || api::json::from_slice(input.as_bytes())).map_err(|error| error.to_string())
}

pub(crate) fn refuse(faults: Vec<String>) -> Played {
    faults.into_iter().next().map_or(Ok(()), Err)
}

fn csi_volume(input: &str, meter: &mut Meter) -> Played {
    let asked: api::csi::Volume = decode(input, meter)?;
    let volume = Volume { namespace: "default".to_owned(), ..meter.stage("convert", || asked.into()) };
    refuse(meter.stage("validate", || volume.faults()))?;
    meter.stage("merge", || volume.updated_by(volume.clone(), Replaced::default()))?;
    let mut server = Server::new(meter, Vec::new());
    server.put_volume(volume)?;
    job::live(&mut server, job::plain(json!({})))
}

fn host_volume(input: &str, meter: &mut Meter) -> Played {
    let mut volume: model::node::DynamicVolume = decode(input, meter)?;
    volume.fill();
    refuse(meter.stage("validate", || volume.faults()))
}

fn acl_policy(input: &str, meter: &mut Meter) -> Played {
    let policy = meter.stage("parse", || acl::Policy::parse(input)).map_err(|error| error.to_string())?;
    let rights = meter.stage("compile", || Rights::of(&[policy]));
    meter.stage("ask", || black_box(rights.variable("n10001-a", "p10001/a", Capability::Read)));
    Ok(())
}

/// The input has the parts that go into a fixed text.
fn sentinel_policy(input: &str, meter: &mut Meter) -> Played {
    let mut text = include_str!("../inputs/policy.sentinel").to_owned();
    for (name, part) in parsed(input).as_object().into_iter().flatten() {
        let pieces = part.as_array().into_iter().flatten().chain([part]).filter_map(Value::as_str);
        text = text.replace(&format!("<{name}>"), &pieces.collect::<String>());
    }
    let policy =
        meter.stage("parse", || sentinel::Policy::parse(&text)).map_err(|error| error.to_string())?;
    let failure = meter.stage("evaluate", || policy.evaluate(&mut sentinel::Subject::default(), 0)).err();
    refuse(
        failure.iter().filter(|failure| failure.is_error()).map(|failure| format!("{failure:?}")).collect(),
    )
}

fn device_file(input: &str, meter: &mut Meter) -> Played {
    let devices = meter.stage("read", || client_agent::devices_in(input))?;
    // With a comment, the same text is only YAML.
    meter.stage("read as YAML", || client_agent::devices_in(&format!("# YAML\n{input}")))?;
    job::live(&mut Server::new(meter, devices), job::plain(json!({ "Devices": [{ "Name": "gpu" }] })))
}

fn outage(input: &str, meter: &mut Meter) -> Played {
    let count = parsed(input)["nodes"].as_array().map_or(0, Vec::len);
    Server::new(meter, Vec::new()).hear_lost_nodes_again(count)
}

fn planted(input: &str, meter: &mut Meter) -> Played {
    let input = parsed(input);
    let [copied, searched] =
        ["copied", "searched"].map(|name| input[name].as_array().cloned().unwrap_or_default());
    meter.stage("copy", || copied.iter().for_each(|_| drop(black_box(copied.clone()))));
    meter.stage("search", || black_box(searched.iter().all(|entry| searched.contains(entry))));
    Ok(())
}
