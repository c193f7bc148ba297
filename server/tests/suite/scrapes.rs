//! Requests for metrics that share one result.

use std::cell::Cell;

use app::requests::message::Response;
use futures::FutureExt;
use runtime::metrics::Audience;
use server::scrapes::{Format, Scrapes};

#[tokio::test]
async fn requests_that_wait_together_share_a_scrape_and_a_later_one_does_not() {
    let (scrapes, count) = (Scrapes::default(), Cell::new(0));
    let ask = || {
        scrapes.share(Format::Prometheus, &Audience::Unlimited, || {
            Response::written(count.replace(count.get() + 1))
        })
    };
    let mut three = Box::pin(futures::future::join3(ask(), ask(), ask()));
    let earlier = || {
        assert!(three.as_mut().now_or_never().is_none());
        Response::written(0)
    };
    scrapes.share(Format::Prometheus, &Audience::Unlimited, earlier).await;
    three.await;
    assert_eq!(count.get(), 1);
    ask().await;
    assert_eq!(count.get(), 2);
}
