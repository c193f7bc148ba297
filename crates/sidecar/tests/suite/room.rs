//! One caller cannot use up a proxy.

use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::rig::{CONNECTIONS, Running, call, in_time, pair};

#[tokio::test]
async fn a_caller_that_takes_all_it_can_leaves_room_for_another() {
    let ((web, api, task), mut kept) = (pair().await, Vec::new());
    while let Some(ends) = call(web.address, &task).await {
        kept.push(ends);
    }
    assert_eq!(kept.len(), CONNECTIONS * 4 / 5);
    assert!(call(Running::caller("shop", api.address).address, &task).await.is_some());
    drop(kept);
    eventually::eventually("room", || call(web.address, &task)).await;
}

#[tokio::test]
async fn a_finished_connection_is_freed_and_its_response_stays_readable() {
    let (web, api, task) = pair().await;
    let [mut caller, mut server] = call(web.address, &task).await.unwrap();
    server.write_all(b"response").await.unwrap();
    server.shutdown().await.unwrap();
    // The kernel forgets a closed socket after a minute, and then resets the connection at the next probe.
    socket2::SockRef::from(&server).set_linger(Some(Duration::ZERO)).unwrap();
    drop(server);
    in_time("the connection's end", api.proxy.until_idle()).await;
    let mut response = String::new();
    caller.read_to_string(&mut response).await.unwrap();
    assert_eq!(response, "response");
}

#[tokio::test]
async fn a_client_of_a_gateway_that_has_filled_the_upstream_gives_way_to_another() {
    let ((gateway, _api, task), mut kept) = (pair().await, Vec::new());
    while let Some(ends) = call(gateway.address, &task).await {
        kept.push(ends);
    }
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.2:0".parse().unwrap()).unwrap();
    let mut other = socket.connect(gateway.address).await.unwrap();
    tokio::select! {
        accepted = task.accept() => drop(accepted.unwrap()),
        refused = other.read_u8() => panic!("{refused:?}"),
    }
    assert!(crate::rig::works(&mut kept[0]).await);
}
