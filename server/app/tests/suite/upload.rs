//! Bodies that are stored in a file.

use std::io;

use app::requests::error::ApiError;
use app::requests::upload::{PART, Upload, spool};
use bytes::Bytes;
use futures::TryStreamExt;

#[tokio::test]
async fn an_upload_is_stored_whole_and_can_be_read_repeatedly() {
    let part = |byte: u8| Ok::<_, io::Error>(Bytes::from(vec![byte; 700_000]));
    let body = || futures::stream::iter([part(1), part(2), part(3)]);
    let upload = Upload::receive(body(), &std::env::temp_dir()).await.unwrap();
    for _ in 0..2 {
        let parts: Vec<Bytes> = upload.parts().try_collect().await.unwrap();
        assert_eq!(parts.concat(), [vec![1; 700_000], vec![2; 700_000], vec![3; 700_000]].concat());
        assert!(parts.iter().all(|part| part.len() <= PART));
    }
    let refused = spool(body(), &std::env::temp_dir(), 1_000_000).await.unwrap_err();
    assert!(matches!(refused, ApiError::TooLarge(_)));
    let broken = futures::stream::iter([part(1), Err(io::Error::other("reset"))]);
    assert!(matches!(spool(broken, &std::env::temp_dir(), 1 << 20).await, Err(ApiError::BadRequest(_))));
}
