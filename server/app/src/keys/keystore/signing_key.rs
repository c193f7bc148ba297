//! Makes the RSA key with which a root key signs.

use std::io;

use rsa::pkcs8::DecodePrivateKey;
use rsa::{RsaPrivateKey, rand_core};
use runtime::Mint;

const BITS: usize = 2_048;

/// Makes a new key, which takes about a second of processor time.
pub(super) fn make(mint: &Mint) -> io::Result<RsaPrivateKey> {
    RsaPrivateKey::new(&mut MintRng(mint), BITS).map_err(io::Error::other)
}

/// The key that all servers of a run of the tests begin with, which spares them that second. It is in the file that
/// `DROVER_TEST_SIGNING_KEY` names, as DER, which the previous release reads too. `None` without the variable.
///
/// Clusters that share a key accept each other's signatures, so an optimized build always gets `None`.
pub(super) fn of_test_run() -> Option<io::Result<RsaPrivateKey>> {
    if !runtime::IS_QUICK_BUILD {
        return None;
    }
    // A server that a test has confined cannot open the file, and makes its own key.
    let document = std::fs::read(std::env::var_os("DROVER_TEST_SIGNING_KEY")?).ok()?;
    Some(RsaPrivateKey::from_pkcs8_der(&document).map_err(io::Error::other))
}

/// Adapts the mint to the random number interface of the RSA crate.
struct MintRng<'a>(&'a Mint);

impl rand_core::RngCore for MintRng<'_> {
    fn next_u32(&mut self) -> u32 {
        rand_core::impls::next_u32_via_fill(self)
    }

    fn next_u64(&mut self) -> u64 {
        rand_core::impls::next_u64_via_fill(self)
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        self.0.fill(bytes);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
        self.0.fill(bytes);
        Ok(())
    }
}

impl rand_core::CryptoRng for MintRng<'_> {}
