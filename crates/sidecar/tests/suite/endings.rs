//! Plays generated scripts on a direct connection and on one through two proxies. Both must show the same.

use std::os::fd::OwnedFd;
use std::time::Duration;

use proptest::prelude::{Strategy, any};
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use socket2::{SockFilter, SockRef, TcpKeepalive};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

use crate::rig::{Running, SILENCE, call, in_time, listener};

/// With `true` the task acts, and otherwise the caller.
type By<T> = (bool, T);

#[derive(Debug, Clone, Copy)]
enum Step {
    Send(usize),
    HalfClose,
    /// It fills all buffers, and the other end reads only after the time in which a silent machine counts as gone.
    Stall,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum End {
    Close,
    Reset,
    /// The other end has filled all buffers, and waits to write more.
    ResetWhileFull,
    /// The network fails under an idle connection.
    Vanish,
    VanishUnderRequest,
}

/// What the end that remains has seen.
#[derive(Debug, PartialEq)]
struct Seen {
    last_words: Vec<u8>,
    ends_in_order: bool,
}

#[tokio::test]
async fn a_connection_through_the_mesh_ends_as_a_direct_one() {
    let seed = std::env::var("DROVER_FUZZ_SEED").map_or(1, |text| text.parse().unwrap());
    let mut runner = TestRunner::new(Config { rng_seed: RngSeed::Fixed(seed), ..Config::default() });
    let kinds = vec![Step::Send(1), Step::Send(3_000), Step::Send(70_000), Step::HalfClose, Step::HalfClose];
    let mut scripts = JoinSet::new();
    for end in [End::Close, End::Reset, End::ResetWhileFull, End::Vanish, End::VanishUnderRequest] {
        for number in 0..6 {
            let steps = proptest::collection::vec((any::<bool>(), select(kinds.clone())), 0..=number / 2 * 2);
            let (mut steps, staller) = (steps, any::<bool>()).new_tree(&mut runner).unwrap().current();
            steps.extend((number == 2).then_some((staller, Step::Stall)));
            let end = (number % 2 == 0, end);
            scripts.spawn(async move {
                let script = format!("{steps:?} and {end:?}, of the seed {seed}");
                let (direct, meshed) =
                    in_time(&script, async { tokio::join!(direct(&steps, end), meshed(&steps, end)) }).await;
                assert_eq!(meshed, direct, "{script}");
            });
        }
    }
    scripts.join_all().await;
}

async fn direct(steps: &[By<Step>], end: By<End>) -> Seen {
    let task = listener().await;
    let ends = call(task.local_addr().unwrap(), &task).await.unwrap();
    play(ends, steps, end, |gone, remaining| {
        drop_packets(gone.into());
        // A program needs these to notice, and through the mesh they reach only its own proxy.
        let second = Duration::from_secs(1);
        SockRef::from(remaining)
            .set_tcp_keepalive(&TcpKeepalive::new().with_time(second).with_interval(second))
            .unwrap();
        SockRef::from(remaining).set_tcp_user_timeout(Some(SILENCE)).unwrap();
    })
    .await
    .0
}

async fn meshed(steps: &[By<Step>], end: By<End>) -> Seen {
    let (task, network) = (listener().await, listener().await);
    let api = Running::receiver(&task);
    let vanishes = matches!(end.1, End::Vanish | End::VanishUnderRequest);
    let web = Running::caller("web", if vanishes { network.local_addr().unwrap() } else { api.address });
    let (sender, cables) = std::sync::mpsc::channel::<OwnedFd>();
    tokio::spawn(async move {
        loop {
            let (mut near, mut far) =
                (network.accept().await.unwrap().0, TcpStream::connect(api.address).await.unwrap());
            for socket in [&near, &far] {
                sender.send(SockRef::from(socket).try_clone().unwrap().into()).unwrap();
            }
            tokio::spawn(async move { tokio::io::copy_bidirectional(&mut near, &mut far).await });
        }
    });
    let ends = eventually::eventually("a call", || call(web.address, &task)).await;
    let cables = Vec::from_iter(cables.try_iter());
    let (seen, _still_open) =
        play(ends, steps, end, |_, _| cables.iter().for_each(|cable| drop_packets(cable.into()))).await;
    web.proxy.until_idle().await;
    api.proxy.until_idle().await;
    seen
}

/// Also returns the ends that are not closed.
async fn play(
    mut ends: [TcpStream; 2],
    steps: &[By<Step>],
    (actor, end): By<End>,
    cut: impl FnOnce(&TcpStream, &TcpStream),
) -> (Seen, Vec<TcpStream>) {
    let mut writes = [true; 2];
    for &(by, step) in steps {
        let [from, to] = ends.get_disjoint_mut([usize::from(by), usize::from(!by)]).unwrap();
        match step {
            _ if !writes[usize::from(by)] => {}
            Step::Send(size) => {
                let (sent, mut received) =
                    (Vec::from_iter((0..size).map(|at| (at % 251) as u8)), vec![0; size]);
                tokio::try_join!(from.write_all(&sent), to.read_exact(&mut received)).unwrap();
                assert!(sent == received);
            }
            Step::HalfClose => {
                from.shutdown().await.unwrap();
                assert_eq!(to.read(&mut [0]).await.unwrap(), 0);
                writes[usize::from(by)] = false;
            }
            Step::Stall => {
                let size = fill(from).await;
                tokio::time::sleep(2 * SILENCE).await;
                to.read_exact(&mut vec![0; size]).await.unwrap();
            }
        }
    }
    ends.rotate_left(actor.into());
    writes.rotate_left(actor.into());
    let ([mut acting, mut other], mut open) = (ends, Vec::new());
    if matches!(end, End::Vanish | End::VanishUnderRequest) {
        cut(&acting, &other);
        open.push(acting);
        if end == End::VanishUnderRequest && writes[1] {
            other.write_all(b"request").await.unwrap();
        }
    } else {
        if end == End::ResetWhileFull && writes[1] {
            fill(&mut other).await;
        }
        if writes[0] {
            acting.set_nodelay(true).unwrap();
            acting.write_all(b"last words").await.unwrap();
        }
        SockRef::from(&acting).set_linger((end != End::Close).then_some(Duration::ZERO)).unwrap();
        drop(acting);
    }
    let mut last_words = Vec::new();
    let ends_in_order = other.read_to_end(&mut last_words).await.is_ok();
    // A writer learns that its reader has gone.
    while other.write_all(&[0; 1_000]).await.is_ok() {}
    open.push(other);
    (Seen { last_words, ends_in_order }, open)
}

/// Writes until the socket takes no more, and returns the number of bytes.
async fn fill(from: &mut TcpStream) -> usize {
    let (block, mut size) = (vec![0; 1 << 16], 0);
    while let Ok(written) = tokio::time::timeout(Duration::from_millis(500), from.write(&block)).await {
        size += written.unwrap();
    }
    size
}

fn drop_packets(socket: SockRef<'_>) {
    const RETURN: u16 = 6;
    socket.attach_filter(&[SockFilter::new(RETURN, 0, 0, 0)]).unwrap();
}
