//! What a client learns of a write that the log has not taken.

use app::CommandError;
use app::requests::error::ApiError;
use raft::ProposeError;

#[test]
fn a_client_can_tell_that_it_may_repeat_the_write() {
    for error in [ProposeError::NotLeader, ProposeError::Stopped, ProposeError::Full, ProposeError::DiskFull]
    {
        let response = ApiError::from(CommandError::from(error.clone())).into_response();
        assert!(response.status == 429 || response.error_code().another_server_may_help(), "{error}");
    }
}
