//! The service behind the proxies, and its callers.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::time::{Duration, Instant};

/// A caller sends this to get [`BULK_MIB`] and the end of the connection. Any other byte comes back.
const BULK: u8 = 1;
const BULK_MIB: usize = 256;

pub(super) fn serve() -> io::Result<SocketAddr> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let answer = |mut stream: TcpStream| {
        let mut byte = [0];
        stream.set_nodelay(true)?;
        while stream.read_exact(&mut byte).map(|()| byte != [BULK])? {
            stream.write_all(&byte)?;
        }
        let block = vec![7; 1 << 20];
        (0..BULK_MIB).try_for_each(|_| stream.write_all(&block))
    };
    let address = listener.local_addr();
    std::thread::spawn(move || {
        listener.incoming().flatten().for_each(|stream| drop(std::thread::spawn(move || answer(stream))))
    });
    address
}

/// A connection that has had one answer.
pub(super) fn open(address: SocketAddr) -> io::Result<TcpStream> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(Duration::from_secs(10)))?;
    echo(&mut stream).map(|()| stream)
}

pub(super) fn round_trip_us(address: SocketAddr) -> io::Result<f64> {
    let mut stream = open(address)?;
    median_us(3_000, || echo(&mut stream))
}

pub(super) fn opening_us(address: SocketAddr) -> io::Result<f64> {
    median_us(50, || open(address).map(drop))
}

pub(super) fn megabytes_per_second(address: SocketAddr) -> io::Result<f64> {
    let (mut stream, mut block, start) = (open(address)?, vec![0; 1 << 20], Instant::now());
    stream.write_all(&[BULK])?;
    (0..BULK_MIB).try_for_each(|_| stream.read_exact(&mut block))?;
    Ok((BULK_MIB << 20) as f64 / 1e6 / start.elapsed().as_secs_f64())
}

pub(super) fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

fn echo(stream: &mut TcpStream) -> io::Result<()> {
    stream.write_all(&[0]).and_then(|()| stream.read_exact(&mut [0]))
}

fn median_us(count: usize, mut step: impl FnMut() -> io::Result<()>) -> io::Result<f64> {
    let timed = |_| {
        let start = Instant::now();
        step().map(|()| start.elapsed().as_secs_f64() * 1e6)
    };
    (0..count).map(timed).collect::<io::Result<_>>().map(median)
}
