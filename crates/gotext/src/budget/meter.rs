//! The counters of the evaluation that runs on this thread.

use std::cell::{Cell, RefCell};

use super::{Amount, Cancel, Stop};

/// How many steps may pass before a cancellation is noticed.
const STEPS_BETWEEN_LOOKS: usize = 4096;

thread_local! {
    pub(super) static METER: Meter = const { Meter::new(Amount { bytes: usize::MAX, steps: usize::MAX }) };
    // A thread-local value with a destructor is slower to reach, so this one is apart from the counters.
    static CANCEL: RefCell<Option<Cancel>> = const { RefCell::new(None) };
}

pub(super) struct Meter {
    pub(super) limit: Cell<Amount>,
    pub(super) spent: Cell<Amount>,
    pub(super) stop: Cell<Option<Stop>>,
    /// The count of steps at which to look for a cancellation again.
    pub(super) next_look: Cell<usize>,
}

impl Meter {
    const fn new(limit: Amount) -> Self {
        let spent = Cell::new(Amount { bytes: 0, steps: 0 });
        Self { limit: Cell::new(limit), spent, stop: Cell::new(None), next_look: Cell::new(0) }
    }

    #[inline]
    pub(super) fn spend(&self, amount: Amount) -> Result<(), Stop> {
        if let Some(stop) = self.stop.get() {
            return Err(stop);
        }
        let (limit, spent) = (self.limit.get(), self.spent.get());
        let bytes = spent.bytes.saturating_add(amount.bytes);
        let steps = spent.steps.saturating_add(amount.steps);
        let stop = if bytes > limit.bytes {
            Stop::Bytes(limit.bytes)
        } else if steps > limit.steps {
            Stop::Steps(limit.steps)
        } else if steps >= self.next_look.get() && self.is_cancelled(steps) {
            Stop::Cancelled
        } else {
            self.spent.set(Amount { bytes, steps });
            return Ok(());
        };
        self.stop.set(Some(stop));
        Err(stop)
    }

    #[cold]
    fn is_cancelled(&self, steps: usize) -> bool {
        self.next_look.set(steps.saturating_add(STEPS_BETWEEN_LOOKS));
        CANCEL.with_borrow(|cancel| cancel.as_ref().is_some_and(Cancel::is_cancelled))
    }
}

/// Holds the thread's earlier budget and restores it, also after a panic, because the thread may go back to a pool.
pub(super) struct Scope {
    meter: Meter,
    cancel: Option<Cancel>,
}

impl Scope {
    pub(super) fn enter(limit: Amount, cancel: Option<&Cancel>) -> Self {
        let mut scope = Self { meter: Meter::new(limit), cancel: cancel.cloned() };
        scope.swap();
        scope
    }

    fn swap(&mut self) {
        METER.with(|meter| {
            meter.limit.swap(&self.meter.limit);
            meter.spent.swap(&self.meter.spent);
            meter.stop.swap(&self.meter.stop);
            meter.next_look.swap(&self.meter.next_look);
        });
        self.cancel = CANCEL.replace(self.cancel.take());
    }
}

impl Drop for Scope {
    fn drop(&mut self) {
        self.swap();
    }
}
