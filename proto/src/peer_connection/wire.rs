//! What a connection carries: eight bytes that say what it is, then messages behind their length.

use std::io;
use std::marker::PhantomData;
use std::time::Duration;

use bytes::{Buf, BufMut, BytesMut};
use prost::Message;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio_util::codec::{Decoder, Encoder, FramedRead, FramedWrite};

use super::Topic;
use crate::MESSAGE_MAX;

/// How long connecting may take, and hearing that the peer knows what this is.
const GREETING_LIMIT: Duration = Duration::from_secs(1);
/// How long a peer may be silent, or leave unacknowledged what was sent. Beyond it the connection ends: after a cut that
/// lasted longer, TCP itself would wait for seconds more before it tried again.
const SILENCE: Duration = Duration::from_secs(4);
/// Bytes that gather while a message is being sent.
const GATHERED: usize = 64 << 10;
/// Bytes of a length.
const PREFIX: usize = size_of::<u32>();

/// What a conversation begins with. No HTTP/2 connection begins with its first byte.
pub(super) const FIRST: u8 = b'd';
const GREETING: [u8; 7] = [FIRST, b'r', b'o', b'v', b'e', b'r', 1];
/// That and the topic.
type Greeting = [u8; GREETING.len() + 1];

/// Both directions of a connection: `I` comes, `O` goes.
pub(super) struct Lines<I, O> {
    pub(super) input: FramedRead<OwnedReadHalf, Messages<I>>,
    pub(super) output: FramedWrite<OwnedWriteHalf, Messages<O>>,
}

impl<I: Message + Default, O: Message> Lines<I, O> {
    pub(super) fn over(stream: TcpStream) -> Lines<I, O> {
        let (input, output) = stream.into_split();
        let mut output = FramedWrite::new(output, Messages(PhantomData));
        output.set_backpressure_boundary(GATHERED);
        Lines { input: FramedRead::new(input, Messages(PhantomData)), output }
    }
}

/// Why there is no conversation.
#[derive(Debug)]
pub(super) enum Failure {
    /// The peer answers, but not to this.
    Unknown,
    Io(io::Error),
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Failure {
        Failure::Io(error)
    }
}

/// Opens a conversation with the server at `address`.
pub(super) async fn connect<I, O>(address: &str, topic: Topic) -> Result<Lines<I, O>, Failure>
where
    I: Message + Default,
    O: Message,
{
    let greeted = async {
        let mut stream = TcpStream::connect(address).await?;
        tune(&stream)?;
        let greeting = greeting(topic);
        stream.write_all(&greeting).await?;
        let mut answer = Greeting::default();
        // An earlier version answers with HTTP/2's settings, which are longer.
        stream.read_exact(&mut answer).await?;
        if answer != greeting {
            return Err(Failure::Unknown);
        }
        Ok(Lines::over(stream))
    };
    let late = |_elapsed| io::Error::new(io::ErrorKind::TimedOut, "no greeting in time");
    tokio::time::timeout(GREETING_LIMIT, greeted).await.map_err(late)?
}

/// Greets whoever opened a conversation, and says what it is about.
pub(super) async fn greet(stream: &mut TcpStream) -> io::Result<Topic> {
    let mut greeted = Greeting::default();
    stream.read_exact(&mut greeted).await?;
    let topic = [Topic::Raft, Topic::Relay].into_iter().find(|topic| greeting(*topic) == greeted);
    let topic = topic.ok_or_else(|| io::Error::other("a conversation of a later version"))?;
    tune(stream)?;
    stream.write_all(&greeted).await?;
    Ok(topic)
}

fn greeting(topic: Topic) -> Greeting {
    let mut greeting = Greeting::default();
    greeting[..GREETING.len()].copy_from_slice(&GREETING);
    greeting[GREETING.len()] = match topic {
        Topic::Raft => 1,
        Topic::Relay => 2,
    };
    greeting
}

/// Has a connection send at once, and notice a peer that has gone without a word.
fn tune(stream: &TcpStream) -> io::Result<()> {
    // An answer waits for the other end's delayed acknowledgement otherwise, 40 ms.
    stream.set_nodelay(true)?;
    let socket = SockRef::from(stream);
    socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(SILENCE / 2).with_interval(SILENCE / 4))?;
    socket.set_tcp_user_timeout(Some(SILENCE))
}

/// Messages of one kind, each behind its length.
pub(super) struct Messages<M>(PhantomData<M>);

impl<M: Message> Encoder<M> for Messages<M> {
    type Error = io::Error;

    fn encode(&mut self, message: M, to: &mut BytesMut) -> io::Result<()> {
        let length = message.encoded_len();
        let prefix =
            u32::try_from(length).ok().filter(|_| length <= MESSAGE_MAX).ok_or_else(|| too_long(length))?;
        to.reserve(PREFIX + length);
        to.put_u32(prefix);
        message.encode(to).map_err(io::Error::other)
    }
}

impl<M: Message + Default> Decoder for Messages<M> {
    type Item = M;
    type Error = io::Error;

    fn decode(&mut self, from: &mut BytesMut) -> io::Result<Option<M>> {
        let Some(prefix) = from.first_chunk::<PREFIX>() else { return Ok(None) };
        let length = u32::from_be_bytes(*prefix) as usize;
        if length > MESSAGE_MAX {
            return Err(too_long(length));
        }
        if from.len() < PREFIX + length {
            from.reserve(PREFIX + length - from.len());
            return Ok(None);
        }
        from.advance(PREFIX);
        M::decode(from.split_to(length).freeze()).map(Some).map_err(io::Error::other)
    }
}

fn too_long(length: usize) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("a message of {length} bytes is too long"))
}
