//! Operators' orders for a shard's placement. Balancing skips such a shard until an operator releases it.

use crate::base::ids::NodeId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::MAX_VOTERS;

/// A transfer of a leadership or a replica from one node to another.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Shift {
    /// The previous node. It equals `to` if no other node is known to have had the role.
    pub from: NodeId,
    pub to: NodeId,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Order {
    /// Clears all orders, so that the cluster places the shard automatically again.
    Release,
    /// `to` leads the shard. `from` leads it only if no other node can.
    Lead(Shift),
    /// The replica that was on `from` stays on `to`.
    Vote(Shift),
}

/// All orders that currently apply to a shard.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Orders {
    /// The leadership transfer that an operator ordered, if any.
    pub lead: Option<Shift>,
    /// The replica moves that operators ordered, which balancing must not undo.
    pub votes: Vec<Shift>,
}

impl Orders {
    /// Whether there are no orders, so that the cluster is free to place the shard.
    pub fn is_empty(&self) -> bool {
        self.lead.is_none() && self.votes.is_empty()
    }

    pub(in crate::meta) fn add(&mut self, order: Order) {
        match order {
            Order::Release => *self = Self::default(),
            Order::Lead(shift) => {
                // If the leadership is passed on from an earlier order's target, keep the original `from`, which must
                // stay relieved.
                let before = self.lead.filter(|before| before.to == shift.from);
                self.lead = Some(Shift { from: before.map_or(shift.from, |before| before.from), ..shift });
            }
            Order::Vote(shift) if self.votes.iter().any(|known| known.to == shift.to) => {}
            Order::Vote(shift) => self.votes.push(shift),
        }
    }

    /// Returns the orders whose target is still among `voters`. The other orders are obsolete.
    pub(in crate::meta) fn retain_for_voters(&self, voters: &[NodeId]) -> Self {
        let votes = |shift: &Shift| voters.contains(&shift.to);
        Self { lead: self.lead.filter(votes), votes: self.votes.iter().copied().filter(votes).collect() }
    }

    pub(in crate::meta) fn encode(&self, out: &mut Vec<u8>) {
        out.put_u8(u8::from(self.lead.is_some()));
        self.lead.iter().for_each(|shift| shift.encode(out));
        out.put_varint(self.votes.len() as u64);
        self.votes.iter().for_each(|shift| shift.encode(out));
    }

    pub(in crate::meta) fn decode(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let lead = match r.u8()? {
            0 => None,
            1 => Some(Shift::decode(r)?),
            _ => return Err(r.malformed()),
        };
        let count = r.count(MAX_VOTERS)?;
        let votes = (0..count).map(|_| Shift::decode(r)).collect::<Result<_, _>>()?;
        Ok(Self { lead, votes })
    }
}

impl Shift {
    fn encode(self, out: &mut Vec<u8>) {
        out.put_u64(self.from);
        out.put_u64(self.to);
    }

    fn decode(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { from: r.u64()?, to: r.u64()? })
    }
}

impl Order {
    pub(in crate::meta) fn encode(self, out: &mut Vec<u8>) {
        let (tag, shift) = match self {
            Self::Release => (0, None),
            Self::Lead(shift) => (1, Some(shift)),
            Self::Vote(shift) => (2, Some(shift)),
        };
        out.put_u8(tag);
        shift.iter().for_each(|shift| shift.encode(out));
    }

    pub(in crate::meta) fn decode(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(match r.u8()? {
            0 => Self::Release,
            1 => Self::Lead(Shift::decode(r)?),
            2 => Self::Vote(Shift::decode(r)?),
            _ => return Err(r.malformed()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chained_leadership_orders_keep_the_original_source_node() {
        let shift = |from, to| Shift { from, to };
        let mut orders = Orders::default();
        orders.add(Order::Lead(shift(1, 2)));
        orders.add(Order::Lead(shift(2, 2)));
        assert_eq!(orders.lead, Some(shift(1, 2)), "ordered again");
        orders.add(Order::Lead(shift(2, 3)));
        orders.add(Order::Vote(shift(1, 5)));
        orders.add(Order::Vote(shift(1, 5)));
        orders.add(Order::Vote(shift(2, 6)));
        assert_eq!(orders, Orders { lead: Some(shift(1, 3)), votes: vec![shift(1, 5), shift(2, 6)] });
        assert_eq!(orders.retain_for_voters(&[3, 6]), Orders { lead: Some(shift(1, 3)), votes: vec![shift(2, 6)] });
        orders.add(Order::Release);
        assert!(orders.is_empty());
    }
}
