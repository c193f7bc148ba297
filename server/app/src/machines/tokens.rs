//! Creates and revokes join tokens.

use acl::Right;
use api::machines::JoinTokenRequest;
use enrollment::Token;
use model::NodePool;
use model::machine::{DAY, JoinToken, MachineRole, USUAL_TOKEN_SECONDS};
use state::MembershipChange;

use crate::Machines;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

const SERVER_TTL_MAX: i64 = DAY;
/// The token in the template of an autoscaling group has to outlast the group.
const NODE_TTL_MAX: i64 = 3_650 * DAY;

impl Machines<'_> {
    /// # Errors
    /// The request is invalid, or asks for a server's token without a management token.
    pub async fn create_token(
        self,
        caller: &Caller,
        asked: &JoinTokenRequest,
    ) -> Result<api::machines::JoinToken, ApiError> {
        let ca = self.ca()?;
        let token = checked(asked, self.now()).map_err(ApiError::BadRequest)?;
        require_for(caller, token.role)?;
        let text = Token::new(token.role, ca.pin(), &self.app.mint);
        let token = JoinToken { secret_hash: enrollment::secret_hash(&text.secret), ..token };
        let shown = api::machines::JoinToken::of(&token, self.now());
        self.operate(MembershipChange::CreateToken { token }).await?;
        Ok(api::machines::JoinToken {
            address: self.app.options.raft.rpc_advertise.clone(),
            token: text.reveal(),
            ..shown
        })
    }

    /// Returns the index. The machines that have joined with the token stay.
    ///
    /// # Errors
    /// The token is unknown, or is a server's and the caller has no management token.
    pub async fn revoke_token(self, caller: &Caller, id: &str) -> Result<u64, ApiError> {
        self.ca()?;
        let token = self.app.state().join_tokens().find(|token| token.id() == id).cloned();
        let token = token.ok_or_else(|| ApiError::NotFound("join token not found".to_owned()))?;
        require_for(caller, token.role)?;
        self.operate(MembershipChange::RevokeToken { secret_hash: token.secret_hash.clone() }).await
    }
}

/// A server holds all of the cluster's secrets, so only a management token decides about one.
pub(super) fn require_for(caller: &Caller, role: MachineRole) -> Result<(), ApiError> {
    if role.is_server() { caller.require(Right::Management) } else { Ok(()) }
}

/// The token without its secret, or a sentence for the caller.
fn checked(asked: &JoinTokenRequest, now: i64) -> Result<JoinToken, String> {
    let role = match asked.role.as_str() {
        "" => MachineRole::Node,
        role => role.parse::<MachineRole>().map_err(|error| error.to_string())?,
    };
    let uses_max = asked.uses.unwrap_or(1);
    if role.is_server() && uses_max != 1 {
        return Err("a server's token has one use; only a node's can have more".to_owned());
    }
    if role.is_server() && asked.ephemeral {
        return Err("only a token with the role node can be ephemeral".to_owned());
    }
    let ttl = if asked.ttl.0 == 0 { USUAL_TOKEN_SECONDS } else { asked.ttl.0 / 1_000_000_000 };
    let ttl_max = if role.is_server() { SERVER_TTL_MAX } else { NODE_TTL_MAX };
    if !(1..=ttl_max).contains(&ttl) {
        return Err(format!(
            "the TTL of a token for the role {role} must be between 1s and {}h",
            ttl_max / 3_600
        ));
    }
    let pool = match asked.node_pool.as_str() {
        "" => model::node_pool::DEFAULT,
        model::node_pool::ALL => return Err("no node can be in the pool \"all\"".to_owned()),
        _ if !role.is_node() => return Err("a machine with the role server has no node pool".to_owned()),
        pool => pool,
    };
    if let Some(fault) = NodePool::of_nodes(pool).faults().first() {
        return Err(format!("node pool: {fault}"));
    }
    Ok(JoinToken {
        role,
        node_pool: pool.to_owned(),
        expires_at: now + ttl,
        uses_max,
        is_ephemeral: asked.ephemeral,
        ..JoinToken::default()
    })
}
