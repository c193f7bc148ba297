//! Finds the other regions, and calls each of their servers once a second.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use controllers::directory::{FAILED_MS, Place, Rejection};
use model::codec::{decode, encode};
use model::region::{REGIONS_MAX, Region, RegionServer, SERVERS_MAX};
use proto::v1::{RegionNews, RegionPlace};
use runtime::task::{restarting, spawn};
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;
use tonic::{Code, Status};
use transport::{Lane, Target};

use super::calls::reason;
use crate::requests::peers::Peers;
use crate::{App, Regions};

const EVERY: Duration = Duration::from_secs(1);
/// For a server that keeps its connection alive and does not answer. Silence ends a call sooner.
const CALL_LIMIT: Duration = Duration::from_millis(FAILED_MS);
/// The longest pause before an address of `retry_join` is tried again.
const SEED_PAUSE_MAX: Duration = Duration::from_secs(8);

/// Runs until it is dropped.
pub(crate) async fn keep_in_touch(app: Arc<App>) {
    let regions = app.regions();
    let seeking = app.clone();
    let _seeds =
        AbortOnDropHandle::new(spawn(restarting("region-seeds", move || try_seeds(seeking.clone()))));
    let mut calling: BTreeMap<Place, AbortOnDropHandle<()>> = BTreeMap::new();
    loop {
        app.state().regions().for_each(|stored| regions.directory().remember(stored, app.now_ms()));
        let places = regions.directory().to_call(app.now_ms());
        calling.retain(|place, _| places.contains(place));
        app.federation.connected.lock().retain(|place| places.contains(place));
        app.federation.peers.lock().retain(|region, _| places.iter().any(|place| place.0 == *region));
        for place in places {
            let (app, called) = (app.clone(), place.clone());
            let call = move || call_regularly(app.clone(), called.clone());
            let start = || AbortOnDropHandle::new(spawn(restarting("region-calls", call)));
            calling.entry(place.clone()).or_insert_with(start);
        }
        if app.leads()
            && let Ok(Err(error)) = timeout(EVERY, regions.store_directory()).await
        {
            tracing::debug!(?error, "failed to store the other regions; will retry");
        }
        // Hints expire, and other servers write the state, without a notice.
        let _ = timeout(EVERY, app.federation.news.notified()).await;
    }
}

async fn call_regularly(app: Arc<App>, place: Place) {
    let ((region, address), mut last) = (&place, Ok(()));
    loop {
        let outcome = app.regions().call_on(region, address).await;
        app.federation.note_call(&place, outcome.is_ok());
        match &outcome {
            Err(why) if last.is_ok() => {
                tracing::warn!(region, address, why, "cannot reach a server of another region")
            }
            Ok(()) if last.is_err() => {
                tracing::info!(region, address, "reached a server of another region again")
            }
            _ => {}
        }
        last = outcome;
        sleep(EVERY).await;
    }
}

/// Asks each address of `retry_join` for its region, until it has answered once.
async fn try_seeds(app: Arc<App>) {
    let mut leadership = app.leadership.clone();
    // Before that, this server has no cluster to speak for.
    let _ = leadership.wait_for(|now| now.leader.is_some()).await;
    let (mut seeds, mut done, mut pause) = (app.options.raft.retry_join.clone(), BTreeSet::new(), EVERY / 4);
    while !seeds.is_empty() {
        done.extend(app.raft.servers().into_iter().map(|member| member.rpc_addr));
        let mut open = Vec::new();
        for seed in seeds {
            let addresses = raft::resolve_seeds(std::slice::from_ref(&seed), raft::ROUND_LOOKUP_LIMIT).await;
            let new: Vec<_> = addresses.difference(&done).cloned().collect();
            let answers =
                futures::future::join_all(new.iter().map(|address| app.regions().introduce(address))).await;
            done.extend(
                new.into_iter().zip(answers).filter(|(_, answer)| answer.is_ok()).map(|(address, _)| address),
            );
            open.extend((addresses.is_empty() || !addresses.is_subset(&done)).then_some(seed));
        }
        seeds = open;
        sleep(pause).await;
        pause = SEED_PAUSE_MAX.min(pause + EVERY / 4);
    }
}

impl Regions<'_> {
    /// Joins the cluster or the other region of the server at `seed`.
    ///
    /// # Errors
    /// Why no server there could be joined.
    pub async fn join(self, seed: &str) -> Result<(), String> {
        let mut of_other_region = None;
        for address in raft::resolve_seeds(&[seed.to_owned()], raft::ORDER_LOOKUP_LIMIT).await {
            match self.introduce(&address).await {
                Ok(true) => return Ok(()),
                Ok(false) | Err(Unmet::Nowhere) => {}
                Err(Unmet::Abroad(why)) => of_other_region = Some(why),
            }
        }
        self.app.raft.join(seed).await.map_err(|why| of_other_region.unwrap_or(why))
    }

    /// Calls an address whose region is not known. Returns true if it is another one, which is known from then on.
    async fn introduce(self, address: &str) -> Result<bool, Unmet> {
        let peers = Peers::new(self.app.options.raft.transport.toward(Target::AnyRegion));
        let (_, theirs) = match self.exchange(&peers, address).await {
            Ok(answer) => answer,
            // The server's release has no regions.
            Err(status) if status.code() == Code::Unimplemented => return Ok(false),
            Err(_) => return Err(Unmet::Nowhere),
        };
        if theirs.name == self.own() {
            return Ok(false);
        }
        // Only now can the certificate be checked against the name of the region.
        self.call_on(&theirs.name, address).await.map(|()| true).map_err(Unmet::Abroad)
    }

    /// Exchanges news with a server of `region`, and takes what it says.
    async fn call_on(self, region: &str, address: &str) -> Result<(), String> {
        let (news, theirs) =
            self.exchange(&self.peers(region), address).await.map_err(|status| reason(&status))?;
        if theirs.name != region {
            return Err(format!("the server is of region {}", theirs.name));
        }
        let was_alive = self.is_alive(region);
        let heard = self.directory().heard(theirs, &news.address, news.leads, self.app.now_ms());
        heard.map_err(|rejection| match rejection {
            Rejection::NameTaken(cluster) => {
                format!("cluster {cluster} is region {region} already, and still answers")
            }
            Rejection::TooManyRegions => {
                format!("this cluster knows {REGIONS_MAX} other regions, which is the limit")
            }
            Rejection::TooManyServers => {
                format!("region {region} has more than {SERVERS_MAX} servers, which is the limit")
            }
        })?;
        if !was_alive {
            tracing::info!(region, "another region has joined");
            self.app.federation.news.notify_one();
        }
        self.take_hints(&news);
        Ok(())
    }

    async fn exchange(self, peers: &Peers, address: &str) -> Result<(RegionNews, Region), Status> {
        let mut client = peers.federation(address, Lane::Liveness)?;
        let answer = timeout(CALL_LIMIT, client.exchange(self.news()?)).await;
        let news = answer.map_err(|_| Status::deadline_exceeded("no answer"))??.into_inner();
        let region = decode(&news.own).map_err(|error| Status::internal(error.to_string()))?;
        Ok((news, region))
    }

    /// What this server tells those of other regions.
    pub fn news(self) -> Result<RegionNews, Status> {
        let app = self.app;
        let cluster_id =
            app.raft.cluster_id().ok_or_else(|| Status::unavailable("the server has no cluster yet"))?;
        let servers = app.raft.servers().into_iter().map(|member| self.entry_of(member)).collect();
        let follows = self.followed().unwrap_or_default().to_owned();
        let own = Region { name: self.own().to_owned(), cluster_id, follows, servers, ..Region::default() };
        let directory = self.directory();
        let with_departures = directory.regions().filter(|region| !region.departed.is_empty());
        Ok(RegionNews {
            own: encode(&own).into(),
            address: app.options.raft.rpc_advertise.clone(),
            leads: app.leads(),
            others: directory
                .answering(app.now_ms())
                .map(|(region, address)| RegionPlace { region, address })
                .collect(),
            departures: with_departures.map(|region| encode(region).into()).collect(),
        })
    }

    /// A server of this region, as member lists show it.
    pub fn entry_of(self, member: raft::Member) -> RegionServer {
        let serf_port = u16::try_from(self.app.servers().seen(member.id).condition.serf_port).unwrap_or(0);
        let raft::Member { id, name, datacenter, rpc_addr, .. } = member;
        RegionServer { id, name, datacenter, rpc_addr, serf_port }
    }

    /// Takes what another server says without proof: addresses to call, and that silent servers were forced out.
    pub fn take_hints(self, news: &RegionNews) {
        let (mut directory, now_ms) = (self.directory(), self.app.now_ms());
        let sender =
            decode::<Region>(&news.own).into_iter().map(|region| (region.name, news.address.clone()));
        let others = news.others.iter().map(|place| (place.region.clone(), place.address.clone()));
        for place in
            sender.chain(others).filter(|place| place.0 != self.own()).take(REGIONS_MAX * SERVERS_MAX)
        {
            if directory.hint(place, now_ms) {
                self.app.federation.news.notify_one();
            }
        }
        for told in news.departures.iter().filter_map(|told| decode(told).ok()) {
            directory.force_out_all(&told, now_ms);
        }
    }
}

/// Why an address led to no other region.
enum Unmet {
    /// No server has answered there.
    Nowhere,
    /// A server of another region has, and cannot be joined for this reason.
    Abroad(String),
}
