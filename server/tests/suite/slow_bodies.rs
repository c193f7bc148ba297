//! Bodies that arrive slowly, on a paused clock.

use app::requests::error::ApiError;
use bytes::Bytes;
use config::Limits;
use futures::StreamExt;
use server::http::pipeline::read::{STEP_BYTES, whole};

/// Reads ten pieces of this size, which come half a time limit apart.
async fn read_in_pieces(bytes: usize) -> Result<Bytes, ApiError> {
    let limits = Limits::default();
    let pause = limits.http_body_timeout / 2;
    let pieces = futures::stream::iter(0..10).then(move |_| async move {
        tokio::time::sleep(pause).await;
        Ok::<_, std::io::Error>(vec![0; bytes])
    });
    whole(&mut axum::body::Body::from_stream(pieces).into_data_stream(), &limits).await
}

#[tokio::test(start_paused = true)]
async fn a_slow_body_arrives_and_a_trickle_does_not() {
    assert_eq!(read_in_pieces(STEP_BYTES).await.unwrap().len(), 10 * STEP_BYTES);
    assert!(matches!(read_in_pieces(100).await, Err(ApiError::BadRequest(_))));
}
