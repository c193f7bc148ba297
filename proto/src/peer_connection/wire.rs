//! The wire format of a peer connection: an eight-byte greeting, then length-prefixed messages.

use std::io;
use std::marker::PhantomData;
use std::time::Duration;

use bytes::{Buf, BufMut, BytesMut};
use prost::Message;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio_util::codec::{Decoder, Encoder, FramedRead, FramedWrite};
use transport::{CONNECT_LIMIT, Stream, Transport};

use super::Topic;
use crate::MESSAGE_MAX;

/// How long the kernel lets data go unacknowledged. This frees the side that accepted a connection, and ends one with a
/// server of 0.2, which sends no signs of life.
const DEAD_PEER_TIMEOUT: Duration = Duration::from_secs(20);
/// The number of a reply that answers no request and only shows that the connection works. Requests count from one.
pub(super) const SIGN_OF_LIFE: u64 = 0;
/// Bytes buffered for writing before backpressure applies.
const WRITE_BUFFER_BYTES: usize = 64 << 10;
/// Size of the length prefix in bytes.
const PREFIX: usize = size_of::<u32>();

/// The first byte of the greeting. No HTTP/2 connection starts with it.
pub(super) const FIRST_BYTE: u8 = b'd';
const GREETING: [u8; 7] = [FIRST_BYTE, b'r', b'o', b'v', b'e', b'r', 1];
/// [`GREETING`] followed by the topic byte.
type Greeting = [u8; GREETING.len() + 1];

/// Both directions of a connection: receives `I` and sends `O`.
pub(super) struct Duplex<I, O> {
    pub(super) input: FramedRead<ReadHalf<Stream>, MessageCodec<I>>,
    pub(super) output: FramedWrite<WriteHalf<Stream>, MessageCodec<O>>,
}

impl<I: Message + Default, O: Message> Duplex<I, O> {
    pub(super) fn over(stream: Stream) -> Duplex<I, O> {
        let (input, output) = tokio::io::split(stream);
        let mut output = FramedWrite::new(output, MessageCodec(PhantomData));
        output.set_backpressure_boundary(WRITE_BUFFER_BYTES);
        Duplex { input: FramedRead::new(input, MessageCodec(PhantomData)), output }
    }
}

pub(super) struct Link {
    pub(super) round_trip: Duration,
    /// What the largest packet holds.
    pub(super) segment_bytes: u32,
}

/// Connects to the server at `address` and exchanges greetings. Also returns what that has shown of the link.
pub(super) async fn connect<I, O>(
    transport: &Transport,
    address: &str,
    topic: Topic,
) -> io::Result<(Duplex<I, O>, Link)>
where
    I: Message + Default,
    O: Message,
{
    let (mut stream, round_trip) = transport.connect_to_server(address).await?;
    let greeted = async {
        configure_socket(stream.tcp())?;
        let greeting = greeting(topic);
        stream.write_all(&greeting).await?;
        stream.flush().await?;
        let mut answer = Greeting::default();
        stream.read_exact(&mut answer).await?;
        if answer != greeting {
            return Err(io::Error::other("the peer is not a Drover server"));
        }
        let segment_bytes = SockRef::from(stream.tcp()).tcp_mss()?;
        Ok((Duplex::over(stream), Link { round_trip, segment_bytes }))
    };
    let late =
        |_elapsed| io::Error::new(io::ErrorKind::TimedOut, "timed out waiting for the peer's greeting");
    tokio::time::timeout(CONNECT_LIMIT, greeted).await.map_err(late)?
}

/// Reads the client's greeting and echoes it if the client's role allows the topic. Returns the topic.
pub(super) async fn greet(stream: &mut Stream) -> io::Result<Topic> {
    let mut greeted = Greeting::default();
    stream.read_exact(&mut greeted).await?;
    let topic = [Topic::Raft, Topic::Relay].into_iter().find(|topic| greeting(*topic) == greeted);
    let topic = topic.ok_or_else(|| io::Error::other("unsupported peer protocol version"))?;
    crate::roles::admit_connection(&stream.peer(), topic).map_err(io::Error::other)?;
    configure_socket(stream.tcp())?;
    stream.write_all(&greeted).await?;
    stream.flush().await?;
    Ok(topic)
}

fn greeting(topic: Topic) -> Greeting {
    let mut greeting = Greeting::default();
    greeting[..GREETING.len()].copy_from_slice(&GREETING);
    greeting[GREETING.len()] = match topic {
        Topic::Raft => 1,
        Topic::Relay => 2,
        Topic::Enrollment => 0,
    };
    greeting
}

/// Configures a socket to detect a dead peer.
fn configure_socket(stream: &TcpStream) -> io::Result<()> {
    let socket = SockRef::from(stream);
    let probe = DEAD_PEER_TIMEOUT / 4;
    socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(probe).with_interval(probe))?;
    socket.set_tcp_user_timeout(Some(DEAD_PEER_TIMEOUT))
}

/// A codec for length-prefixed messages of one type.
pub(super) struct MessageCodec<M>(PhantomData<M>);

impl<M: Message> Encoder<M> for MessageCodec<M> {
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

impl<M: Message + Default> Decoder for MessageCodec<M> {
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
