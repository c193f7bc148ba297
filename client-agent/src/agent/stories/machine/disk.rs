//! The disk of the store. It can be full, and a power cut loses its last writes.

use std::io::{Error, ErrorKind};

use futures::FutureExt;
use futures::future::BoxFuture;

use super::{Machine, State};
use crate::node::store::medium::{Changes, Medium, Rows};
use crate::node::store::rows::Restored;
use crate::node::store::{Store, StoreError};

impl Machine {
    pub(in crate::agent::stories) fn open_store(&self) -> (Store, Restored) {
        let state = self.read();
        let (rows, boot, life) = (state.rows(), state.boots.to_string(), state.life.clone());
        drop(state);
        let restored = Restored::of(&rows).unwrap();
        (Store::over(Box::new(self.clone()), rows, &boot, life), restored)
    }
}

impl State {
    fn rows(&self) -> Rows {
        self.written.last().unwrap().clone()
    }

    fn write(&mut self, rows: Rows) -> Result<(), StoreError> {
        if self.is_full {
            return Err(Error::from(ErrorKind::StorageFull).into());
        }
        self.written.push(rows);
        Ok(())
    }
}

impl Medium for Machine {
    fn change(&mut self, changes: Changes) -> BoxFuture<'_, Result<(), StoreError>> {
        self.step(|state| {
            let mut rows = state.rows();
            for (key, value) in changes {
                rows.remove(&key);
                rows.extend(value.map(|value| (key, value)));
            }
            state.write(rows)
        })
        .boxed()
    }

    fn replace(&mut self, rows: Rows) -> BoxFuture<'_, Result<(), StoreError>> {
        self.step(|state| state.write(rows)).boxed()
    }

    fn sync(&mut self) -> BoxFuture<'_, Result<(), StoreError>> {
        self.step(|state| state.written = vec![state.rows()]).map(Ok).boxed()
    }

    fn set_life(&mut self, life: Option<&str>) -> bool {
        let mut state = self.read();
        let works = state.agent_runs && (life.is_none() || !state.is_full);
        if works {
            state.life = life.map(str::to_owned);
        }
        works
    }
}
