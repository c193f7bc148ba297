//! The servers' own entries in Consul, through which agents without a list of addresses find them.
//!
//! The service has Nomad's name, so that DNS names such as `nomad.service.consul` keep working, but a tag of its own.
//! Nomad's agents look for the tags `rpc` and `serf`, so neither program takes the other's servers for its own.

use std::collections::BTreeSet;
use std::time::Duration;

use config::Consul as Settings;
use serde_json::{Value, json};
use sorting::Inserted;

use super::{Api, segment};

const TAG: &str = "drover";
const TIMEOUT: Duration = Duration::from_secs(5);
/// The most datacenters of Consul that are asked, the nearest first.
const DATACENTERS_MAX: usize = 8;
const SERVERS_MAX: usize = 64;

/// The servers of one region, as Consul lists them. Every error is a sentence for the log.
pub struct ServerDirectory {
    api: Api,
    service: String,
    tags: Vec<String>,
    region: String,
}

impl ServerDirectory {
    /// Fails if the block's address cannot be used. It sends nothing yet.
    pub fn new(settings: &Settings, region: &str) -> Result<Self, String> {
        let mut settings = settings.clone();
        if settings.address.is_empty() {
            let of_machine = std::env::var("CONSUL_HTTP_ADDR").ok().filter(|address| !address.is_empty());
            settings.address = of_machine.unwrap_or_else(|| "127.0.0.1:8500".to_owned());
        }
        let api = Api::new(settings.url(), &settings).map_err(|why| format!("consul: {why}"))?;
        let own = settings.tags.into_iter().filter(|tag| tag != "rpc" && tag != "serf");
        let tags = [TAG.to_owned()].into_iter().chain(own).collect();
        Ok(ServerDirectory { api, service: settings.server_service_name, tags, region: region.to_owned() })
    }

    /// The RPC addresses in Consul's own datacenter, or else in the nearest that has any. Never empty.
    pub async fn find(&self) -> Result<BTreeSet<String>, String> {
        let mut found = self.find_in("").await?;
        let datacenters =
            if found.is_empty() { self.send("catalog/datacenters", None).await? } else { Value::Null };
        for datacenter in
            datacenters.as_array().into_iter().flatten().take(DATACENTERS_MAX).filter_map(Value::as_str)
        {
            if found.is_empty() {
                found = self.find_in(datacenter).await.unwrap_or_default();
            }
        }
        let (service, region) = (&self.service, &self.region);
        let none =
            || format!("Consul lists no service {service:?} with the tag {TAG:?} for the region {region:?}");
        Some(found).filter(|found| !found.is_empty()).ok_or_else(none)
    }

    async fn find_in(&self, datacenter: &str) -> Result<BTreeSet<String>, String> {
        let path =
            format!("catalog/service/{}?stale&tag={TAG}&dc={}", segment(&self.service), segment(datacenter));
        let listed = self.send(&path, None).await?;
        let ours =
            listed.as_array().into_iter().flatten().filter(|own| own["ServiceMeta"]["region"] == self.region);
        let address = |own: &Value| {
            let (host, port) = (own["ServiceAddress"].as_str()?, own["ServicePort"].as_u64()?);
            Some(gotext::host_port(host, port))
        };
        Ok(ours.filter_map(address).take(SERVERS_MAX).inserted())
    }

    /// Registers the server with this RPC address, unless Consul's agent has the same entry.
    pub async fn register(&self, address: &str) -> Result<(), String> {
        let split = address.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse::<u16>().ok()?)));
        let (host, port) = split.ok_or_else(|| format!("{address:?} has no port"))?;
        let (id, meta) = (id(address), json!({"region": self.region}));
        let known = self.send(&format!("agent/service/{id}"), None).await?;
        if known["Service"] == self.service && known["Tags"] == json!(self.tags) && known["Meta"] == meta {
            return Ok(());
        }
        // An entry of a server that died goes after a while. A living one registers again.
        let check = json!({
            "Name": "Drover server RPC", "TCP": address, "Interval": "10s", "Timeout": "3s", "Status": "passing",
            "DeregisterCriticalServiceAfter": "1h",
        });
        let entry = json!({
            "ID": id, "Name": self.service, "Tags": self.tags, "Meta": meta, "Check": check,
            "Address": host.trim_matches(['[', ']']), "Port": port,
        });
        self.send("agent/service/register", Some(&entry)).await.map(drop)
    }

    pub async fn deregister(&self, address: &str) -> Result<(), String> {
        self.send(&format!("agent/service/deregister/{}", id(address)), Some(&Value::Null)).await.map(drop)
    }

    async fn send(&self, path: &str, body: Option<&Value>) -> Result<Value, String> {
        self.api.send(path, body, TIMEOUT).await.map(|answer| answer.body).map_err(|failure| failure.message)
    }
}

fn id(address: &str) -> String {
    format!("_drover-server-{}", address.replace(|c: char| !c.is_ascii_alphanumeric() && c != '.', "-"))
}
