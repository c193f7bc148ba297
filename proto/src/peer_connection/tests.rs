//! Tests of peer connections: matching replies and broken connections.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::FutureExt;
use tokio::net::{TcpListener, TcpStream};

use transport::{Acceptor, ConnectionLimits, Port};

use super::*;

fn plain() -> Acceptor {
    Acceptor::new(Transport::default(), Port::Rpc, ConnectionLimits::default())
}

async fn accept(listener: &TcpListener) -> transport::Stream {
    let (tcp, from) = listener.accept().await.unwrap();
    plain().accept(tcp, from.ip()).await.unwrap()
}

/// Returns a listener and its address.
async fn listener() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    (listener, address)
}

/// Starts a server without gRPC services that passes peer connections to `answer`.
async fn server(
    answer: impl Fn(transport::Stream) -> futures::future::BoxFuture<'static, ()> + Send + Sync + 'static,
) -> String {
    let (listener, address) = listener().await;
    let handler: Handler = Arc::new(move |_topic, stream| answer(stream));
    let serving = tonic::transport::Server::builder()
        .add_routes(tonic::service::Routes::default())
        .serve_with_incoming(incoming(listener, plain(), handler));
    tokio::spawn(serving);
    address
}

async fn ask(connection: &PeerConnection, text: &'static str) -> RequestResult {
    connection.ask(Subject::Unspecified, Bytes::from_static(text.as_bytes())).await
}

#[tokio::test]
async fn replies_match_requests_in_any_order_and_size() {
    let address = server(|stream| {
        serve(stream, |question| async move {
            match question.body.len() {
                0 => Err(Status::not_found("nothing")),
                1 => std::future::pending().await,
                _ => Ok(question.body),
            }
        })
        .boxed()
    })
    .await;
    let connection = PeerConnection::open(Transport::default(), address, Topic::Raft);
    assert!(ask(&connection, "1").now_or_never().is_none(), "given up");
    let large = Bytes::from(vec![7; 3 << 20]);
    let (long, short, refused) = futures::join!(
        connection.ask(Subject::Unspecified, large.clone()),
        ask(&connection, "short"),
        ask(&connection, "")
    );
    assert_eq!((long.unwrap(), short.unwrap()), (large, Bytes::from_static(b"short")));
    assert_eq!(refused.unwrap_err().status.message(), "nothing");
    let too_long = connection.ask(Subject::Unspecified, Bytes::from(vec![7; 17 << 20])).await.unwrap_err();
    assert!(too_long.status.message().contains("too long"), "{too_long}");
}

#[tokio::test]
async fn a_broken_connection_reports_whether_a_request_was_sent() {
    let (listener, address) = listener().await;
    let connection = PeerConnection::open(Transport::default(), address, Topic::Relay);
    let broken = async {
        let mut stream = accept(&listener).await;
        assert_eq!(wire::greet(&mut stream).await.unwrap(), Topic::Relay);
        let mut duplex = wire::Duplex::<Question, Reply>::over(stream);
        assert_eq!(duplex.input.next().await.unwrap().unwrap().body, "seen");
    };
    let (seen, ()) = futures::join!(ask(&connection, "seen"), broken);
    assert!(seen.unwrap_err().sent);
    assert!(connection.ended());
    assert!(!ask(&connection, "late").await.unwrap_err().sent, "nothing is sent after the end");
}

#[tokio::test]
async fn an_abandoned_request_is_not_sent() {
    let (listener, address) = listener().await;
    let connection = PeerConnection::open(Transport::default(), address, Topic::Raft);
    let mut stream = accept(&listener).await;
    assert!(ask(&connection, "given up").now_or_never().is_none());
    let received = async {
        wire::greet(&mut stream).await.unwrap();
        wire::Duplex::<Question, Reply>::over(stream).input.next().await.unwrap().unwrap().body
    };
    let (answer, received) = futures::join!(ask(&connection, "asked"), received);
    assert!(answer.unwrap_err().sent);
    assert_eq!(received, "asked");
}

#[tokio::test]
async fn a_failed_connection_sends_nothing_and_is_replaced() {
    let (listener, address) = listener().await;
    drop(listener);
    let connections = PeerConnections::new(Transport::default(), Topic::Raft);
    let first = connections.get(&address);
    assert!(!ask(&first, "one").await.unwrap_err().sent);
    assert!(!Arc::ptr_eq(&first, &connections.get(&address)));
}

#[tokio::test]
async fn dropping_the_incoming_stream_frees_the_port() {
    let (listener, address) = listener().await;
    let opened = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&opened);
    let handler: Handler = Arc::new(move |_topic, _stream| {
        counted.fetch_add(1, Ordering::Relaxed);
        futures::future::ready(()).boxed()
    });
    let mut accepted = incoming(listener, plain(), handler);
    let client = async {
        wire::connect::<Reply, Question>(&Transport::default(), &address, Topic::Raft).await.unwrap();
        TcpStream::connect(&address).await.unwrap().try_write(b"PRI").unwrap();
    };
    let (grpc, ()) = futures::join!(accepted.next(), client);
    grpc.unwrap().unwrap();
    assert_eq!(opened.load(Ordering::Relaxed), 1);
    drop(accepted);
    TcpListener::bind(&address).await.unwrap();
}

#[tokio::test]
async fn a_request_waits_while_the_peer_shows_signs_of_life_and_no_longer() {
    let longer_than_silence = std::time::Duration::from_secs(5);
    let slow = server(move |stream| {
        serve(stream, move |question| tokio::time::sleep(longer_than_silence).map(|()| Ok(question.body)))
            .boxed()
    });
    let frozen = server(|stream| {
        async move {
            let mut duplex = wire::Duplex::<Question, Reply>::over(stream);
            futures::SinkExt::send(&mut duplex.output, Reply::default()).await.unwrap();
            std::future::pending().await
        }
        .boxed()
    });
    let [slow, frozen] = [slow.await, frozen.await]
        .map(|address| PeerConnection::open(Transport::default(), address, Topic::Raft));
    let (answered, unanswered) = futures::join!(ask(&slow, "slow"), ask(&frozen, "lost"));
    assert_eq!(answered.unwrap(), "slow");
    assert!(unanswered.unwrap_err().status.message().contains("silent"));
}
