//! What an engine says about itself. It is asked seldom, because Podman searches the machine's packages for each answer.

use std::io::ErrorKind;
use std::net::Ipv4Addr;
use std::os::unix::net::UnixDatagram;
use std::sync::Arc;
use std::time::Duration;

use bollard::errors::Error;
use bollard::models::SystemInfo;
use nix::errno::Errno;
use tokio::time::Instant;

use super::Docker;

/// How long a description counts while the engine stays available.
const DOCKER_LIFETIME: Duration = Duration::from_secs(60);
const PODMAN_LIFETIME: Duration = Duration::from_secs(300);

pub(super) struct Description {
    pub(super) version: String,
    pub(super) info: SystemInfo,
    /// `None` for Podman.
    pub(super) bridge_ip: Option<Ipv4Addr>,
    asked_at: Instant,
}

impl Description {
    /// True for a feature such as `rootless`.
    pub(super) fn has_security_option(&self, name: &str) -> bool {
        let mut options = self.info.security_options.iter().flatten();
        options.any(|option| option.strip_prefix("name=") == Some(name))
    }
}

/// Who is at a socket's path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Socket {
    Bound,
    /// The file is missing, or has outlived its program, as after `systemctl stop podman.socket`.
    Abandoned,
    Unknown,
}

impl Socket {
    /// This wakes no service: the kernel refuses a datagram socket in any case, and its error tells whether the path is bound.
    pub(super) fn at(path: &str) -> Socket {
        match UnixDatagram::unbound().and_then(|socket| socket.connect(path)) {
            Err(error) if error.raw_os_error() == Some(Errno::EPROTOTYPE as i32) => Socket::Bound,
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::ConnectionRefused) => {
                Socket::Abandoned
            }
            _ => Socket::Unknown,
        }
    }
}

impl Docker {
    /// The last description, or a new one if the engine has been away since.
    pub(super) async fn description(&self) -> Result<Arc<Description>, Error> {
        let known = self.description.lock().clone();
        match known {
            Some(known) => Ok(known),
            None => self.describe().await,
        }
    }

    /// Like [`Self::description`], but it fails unless the engine is there now.
    pub(super) async fn current_description(&self) -> Result<Arc<Description>, Error> {
        let is_podman = self.settings.is_podman;
        let lifetime = if is_podman { PODMAN_LIFETIME } else { DOCKER_LIFETIME };
        let known = self.description.lock().clone().filter(|known| known.asked_at.elapsed() < lifetime);
        let Some(known) = known else { return self.describe().await };
        // Podman's service ends when it is idle. Even a ping would have systemd start it again, and fill the journal.
        if !(is_podman && Socket::at(&self.settings.socket) == Socket::Bound) {
            self.engine.client()?.ping().await?;
        }
        Ok(known)
    }

    async fn describe(&self) -> Result<Arc<Description>, Error> {
        let client = self.engine.client()?;
        let version = client.version().await?.version.unwrap_or_default();
        let info = client.info().await?;
        let data_dirs = super::data_dirs::of(&info).await;
        *self.data_dirs.lock() = data_dirs;
        let bridge_ip =
            if self.settings.is_podman { None } else { super::bridge::default_gateway(&client).await };
        let description = Arc::new(Description { version, info, bridge_ip, asked_at: Instant::now() });
        *self.description.lock() = Some(Arc::clone(&description));
        Ok(description)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::mock_engine::MockEngine;
    use super::*;
    use crate::Driver;

    #[tokio::test]
    async fn an_idle_engine_describes_itself_once_and_podman_is_not_woken() {
        for (is_podman, described, pings) in
            [(false, &["version", "info", "bridge"][..], 2), (true, &["version", "info"], 0)]
        {
            let engine = MockEngine::start(json!({}));
            let driver = engine.driver(is_podman, json!({}));
            for _ in 0..3 {
                assert!(driver.fingerprint(0).await.healthy);
            }
            assert_eq!(engine.requests(), [described, &vec!["_ping"; pings]].concat());
            tokio::time::pause();
            tokio::time::advance(PODMAN_LIFETIME).await;
            tokio::time::resume();
            assert!(driver.fingerprint(0).await.healthy);
            assert_eq!(engine.requests(), described);
        }
    }

    #[tokio::test]
    async fn an_engine_that_has_been_away_is_described_again() {
        for is_podman in [false, true] {
            let mut engine = MockEngine::start(json!({}));
            let driver = engine.driver(is_podman, json!({}));
            assert!(driver.fingerprint(0).await.healthy);
            engine.stop().await;
            let away = driver.fingerprint(0).await;
            assert!(away.detected && !away.healthy, "{away:?}");
            engine.listen(json!({"SecurityOptions": ["name=rootless"]}));
            assert!(driver.fingerprint(0).await.healthy);
            assert!(driver.description().await.unwrap().has_security_option("rootless"));
        }
    }
}
