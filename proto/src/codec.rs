//! A protobuf codec for gRPC with small initial buffers.
//!
//! Each call holds two buffers until it ends. A server has thousands of agent sessions, which last for weeks and carry
//! little traffic.

use std::marker::PhantomData;

use prost::Message;
use tonic::codec::{self, BufferSettings};
use tonic_prost::{ProstCodec, ProstDecoder, ProstEncoder};

/// Initial buffer size in bytes. Buffers grow for larger messages.
const INITIAL_BUFFER_BYTES: usize = 512;
/// Ready messages are sent in batches of up to this many bytes.
const BATCH_BYTES: usize = 32 << 10;

/// The codec of the generated services: encodes `T` and decodes `U`.
#[derive(Debug, Default)]
pub struct Codec<T, U>(PhantomData<(T, U)>);

impl<T, U> codec::Codec for Codec<T, U>
where
    T: Message + Send + 'static,
    U: Message + Default + Send + 'static,
{
    type Encode = T;
    type Decode = U;
    type Encoder = ProstEncoder<T>;
    type Decoder = ProstDecoder<U>;

    fn encoder(&mut self) -> ProstEncoder<T> {
        ProstCodec::<T, U>::raw_encoder(BufferSettings::new(INITIAL_BUFFER_BYTES, BATCH_BYTES))
    }

    fn decoder(&mut self) -> ProstDecoder<U> {
        ProstCodec::<T, U>::raw_decoder(BufferSettings::new(INITIAL_BUFFER_BYTES, BATCH_BYTES))
    }
}
