//! Looks for a Consul agent that no configuration names.

use std::time::Duration;

use config::{Beside, Consul as Settings};

use super::Api;

const TIMEOUT: Duration = Duration::from_secs(1);

/// What answers at `url` now. The requests carry no token, because any program could hold that port.
pub async fn look_for_consul(url: &str, settings: &Settings) -> Beside {
    let Ok(Api { client, .. }) = Api::new(url.to_owned(), settings) else { return Beside::Nothing };
    // The `consul_port` of every release says so on its front page.
    match client.front_page(TIMEOUT).await {
        None => return Beside::Nothing,
        Some(page) if page.starts_with(b"Drover") => return Beside::Drover,
        Some(_) => {}
    }
    // Consul lists its datacenters to anyone, also if its ACLs deny everything else.
    match client.send("catalog/datacenters", &[], None, TIMEOUT).await {
        Ok(answer) if answer.body[0].is_string() => Beside::Consul(url.to_owned()),
        _ => Beside::Nothing,
    }
}
