//! Types for the fields of a request that serde's own types cannot describe.

use misrule_models::NodeId;
use serde::de::{Deserialize, Deserializer, Error, Visitor};
use std::fmt;

/// The names by which misrule's deserializers recognize these types.
pub(super) const BELOW: &str = "misrule::Below";
pub(super) const PEER: &str = "misrule::Peer";

/// A field of a [request](crate::TargetBuilder::on_request) with a number below `N`. Each is equally likely.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Below<const N: u32>(pub u32);

/// A field of a [request](crate::TargetBuilder::on_request) with any node but the one that gets the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Peer(pub NodeId);

impl<'de, const N: u32> Deserialize<'de> for Below<N> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        const { assert!(N > 0, "no number is below 0") };
        from.deserialize_tuple_struct(BELOW, N as usize, Number).map(Self)
    }
}

impl<'de> Deserialize<'de> for Peer {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_tuple_struct(PEER, 64, Number).map(|node| Self(node as NodeId))
    }
}

struct Number;

impl Visitor<'_> for Number {
    type Value = u32;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a number that misrule has drawn")
    }

    fn visit_u32<E: Error>(self, number: u32) -> Result<u32, E> {
        Ok(number)
    }
}
