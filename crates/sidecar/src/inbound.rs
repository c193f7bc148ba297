//! Takes calls from the mesh, checks the caller, and passes them to the service.

use std::io::{self, ErrorKind};
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use crate::refusal::{ACCEPTED, Refusal};
use crate::report::Direction;
use crate::room::{Holder, Slot};
use crate::tls::Secured;
use crate::{Proxy, listen, pump};

const HANDSHAKES_MAX: usize = 512;
const HANDSHAKE_LIMIT: Duration = Duration::from_secs(10);
const CONNECT_LIMIT: Duration = Duration::from_secs(4);

pub(crate) async fn serve(proxy: &'static Proxy, listener: TcpListener) {
    listen::strangers(proxy, listener, HANDSHAKES_MAX, |stream| async move {
        let (from, tls) = (stream.peer_addr().ok()?.ip(), proxy.now().tls.clone());
        match timeout(HANDSHAKE_LIMIT, tls.accept(stream)).await.unwrap_or_else(|late| Err(late.into())) {
            Ok(secured) => drop(tokio::spawn(pass_on(proxy, secured))),
            // That is what a check of the port does.
            Err(error) if matches!(error.kind(), ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset) => {}
            Err(error) => {
                proxy.report.log(format!("refused {from}, whose TLS handshake has failed: {error}"))
            }
        }
        Some(())
    })
    .await;
}

async fn pass_on(proxy: &Proxy, mut caller: Secured) -> io::Result<()> {
    let pair = proxy.report.pair(Direction::Inbound, &caller.service, &proxy.now().settings.service);
    let admitted = admit(proxy, &caller).await;
    if let Err((refusal, detail)) = &admitted {
        proxy.report.refusal(&pair, *refusal, detail);
    }
    if caller.is_drover {
        caller
            .stream
            .write_u8(admitted.as_ref().map_or_else(|(refusal, _)| *refusal as u8, |_| ACCEPTED))
            .await?;
    }
    let Ok((local, slot)) = admitted else { return timeout(CONNECT_LIMIT, caller.stream.shutdown()).await? };
    pump::both_ways(proxy, caller, local, &pair, slot).await;
    Ok(())
}

async fn admit<'a>(proxy: &'a Proxy, caller: &Secured) -> Result<(TcpStream, Slot<'a>), (Refusal, String)> {
    let (now, plain) = (proxy.now(), |refusal| (refusal, String::new()));
    if !now.settings.callers.allow_holder(&caller.service, &caller.namespace) {
        return Err(plain(Refusal::Denied));
    }
    // Other callers would not try another instance, and count on the group's `shutdown_delay`.
    if caller.is_drover && proxy.is_stopping.load(Ordering::Relaxed) {
        return Err(plain(Refusal::Stopping));
    }
    let slot =
        proxy.room.take(Holder::Service(caller.service.clone())).ok_or_else(|| plain(Refusal::Full))?;
    let address = &now.settings.ports.local;
    let connect = async {
        let local = timeout(CONNECT_LIMIT, TcpStream::connect(address)).await??;
        local.set_nodelay(true).map(|()| local)
    };
    Ok((connect.await.map_err(|error| (Refusal::NotListening, format!("{address}: {error}")))?, slot))
}
