//! The variables that policies read with `nomad_var`.

use std::sync::Arc;

use state::State;

use crate::Policies;
use crate::keys::keystore::Keystore;
use crate::keys::variables::{Items, decrypt};

struct Stored {
    state: Arc<State>,
    keystore: Arc<Keystore>,
}

impl Policies<'_> {
    /// The variables as they are now.
    pub(super) fn variables(self) -> Arc<dyn sentinel::Variables> {
        Arc::new(Stored { state: self.app.state(), keystore: self.app.keystore.clone() })
    }
}

impl sentinel::Variables for Stored {
    fn items(&self, namespace: &str, path: &str) -> Result<Option<Items>, String> {
        let items = self.state.variable(namespace, path).map(|variable| decrypt(&self.keystore, variable));
        items.transpose().map_err(|error| error.text())
    }
}
