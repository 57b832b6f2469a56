//! Parsers of network protocols, for the labels of packets, the built-in clients of servers, and misrule's
//! own HTTP server. They do no I/O.

pub mod http1;
#[cfg(feature = "labels")]
mod labels;
pub mod resp;

#[cfg(feature = "labels")]
pub use labels::Labels;

/// Why bytes cannot be parsed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ParseError {
    /// More bytes must arrive first.
    Incomplete,
    /// The bytes are malformed, exceed a limit, or belong to another protocol.
    Invalid,
}
