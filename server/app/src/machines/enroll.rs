//! Answers a machine that joins or renews its certificate.

use std::net::IpAddr;
use std::sync::Arc;

use enrollment::Claim;
use enrollment::wire::{Granted, Join, Refusal, Request, Response};
use model::machine::{Machine, MachineRefusal, is_plain_name};
use state::{MachineStanding, MembershipChange};

use super::roster::standing;
use crate::Machines;

/// A machine whose clock differs by more seconds than this cannot join.
const SKEW_MAX: u64 = 600;

impl Machines<'_> {
    /// `claim` is from the caller's handshake, and `ip` is its address.
    pub async fn enroll(self, claim: &Claim, ip: IpAddr, request: &Request) -> Response {
        if let Some(join) = request.join.as_ref().filter(|join| join.now.abs_diff(self.now()) > SKEW_MAX) {
            return Err(Refusal::Clock { machine: join.now, server: self.now() });
        }
        let (machine, was_member) = match (self.member(claim, ip).await, &request.join) {
            (Err(Refusal::NoMember), Some(join)) => (self.join(claim, ip, join).await?, false),
            (Err(Refusal::NoMember), None) => {
                self.note_refused_renewal(claim);
                return Err(Refusal::NoMember);
            }
            (found, _) => (found?, true),
        };
        let state = self.app.state();
        let ca = state.cluster_ca().ok_or(Refusal::NoMember)?;
        let names = if machine.role.is_server() { request.names.clone() } else { vec![ip.to_string()] };
        let signed = self
            .sign(ca, self.draft(ca, &machine, &names), claim.key())
            .await
            .map_err(|error| error.to_string());
        let failure = signed.as_ref().err().or(Some(&request.failure).filter(|failure| !failure.is_empty()));
        self.note_renewal(&machine, failure.map(String::as_str));
        let mut granted =
            Granted { grant: signed.map_err(Refusal::Unavailable)?, was_member, ..Granted::default() };
        if request.join.is_some() {
            let namesakes =
                state.machines().filter(|other| other.name == machine.name && other.id != machine.id);
            granted.namesakes = namesakes.map(|other| other.id).take(10).collect();
            granted.backup_key = self.backup_key_for(&machine).await?;
        }
        Ok(granted)
    }

    async fn join(self, claim: &Claim, ip: IpAddr, join: &Join) -> Result<Arc<Machine>, Refusal> {
        if standing(&self.app.state(), claim) == MachineStanding::Removed {
            return Err(Refusal::Denied(MachineRefusal::RemovedKey.to_string()));
        }
        let secret_hash = enrollment::secret_hash(join.secret.as_ref().ok_or(Refusal::NoMember)?);
        // The leader checks again. This check keeps a caller without a token from causing a write.
        let role = self.app.state().valid_join_token(&secret_hash, self.now()).map(|token| token.role);
        let role = role.map_err(|refusal| Refusal::Denied(refusal.to_string()))?;
        if !is_plain_name(&join.name) {
            return Err(Refusal::Denied(enrollment::Error::Name("machine's name").to_string()));
        }
        if let Some(namesake) =
            self.app.raft.members().iter().find(|member| role.is_server() && member.name == join.name)
            && crate::servers::health::ask(self.app, namesake).await.is_ok()
        {
            return Err(Refusal::Denied(format!(
                "the server at {} has the name {}; choose another with -name",
                namesake.rpc_addr, namesake.name
            )));
        }
        let id = claim.machine.id;
        let machine = Machine { id, name: join.name.clone(), address: ip.to_string(), ..Machine::default() };
        // If another machine has just used the token, the next attempt learns that.
        let joined = self.change_anywhere(MembershipChange::Join { machine, secret_hash }).await;
        joined.map_err(|error| Refusal::Unavailable(error.to_string()))?;
        tracing::info!(machine = %id, name = join.name, %role, %ip, "a machine has joined");
        self.app.state().machine(id).cloned().ok_or(Refusal::NoMember)
    }

    /// A node that the roster refuses never opens a session, but asks for a renewal. A removed server's agent exits
    /// instead. Any caller can make a key, so only one that the cluster has known needs attention.
    fn note_refused_renewal(self, claim: &Claim) {
        let (state, Machine { id, name, role, .. }) = (self.app.state(), &claim.machine);
        if role.is_server() {
            return;
        }
        if state.cluster_ca().is_some_and(|ca| claim.issuer(ca).is_some()) {
            self.note_former_member(*id, name);
        } else if state.removed_key(*id).is_some() {
            self.note_former_member(*id, &id.short());
        }
    }

    /// Any server may lead, so all need the same key for the scheduled backups.
    async fn backup_key_for(self, machine: &Machine) -> Result<Option<String>, Refusal> {
        let options = &self.app.options;
        let path = options
            .snapshot_key_file
            .clone()
            .or_else(|| Some(options.machine_dir.as_ref()?.backup_key_file()));
        let Some(path) = path.filter(|_| machine.role.is_server()) else { return Ok(None) };
        let unreadable = |error| {
            Refusal::Unavailable(format!("it cannot read its backup key {}: {error}", path.display()))
        };
        crate::backups::keys::read_key_file(&path).await.map(Some).map_err(unreadable)
    }
}
