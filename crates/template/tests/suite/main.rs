//! Tests of templates through the public interface.

mod answers;
mod functions;
mod hostile;
mod nodes;
mod vectors;
