//! All nodes stop and restart at once with different addresses, as after a move to another network or a restore
//! elsewhere. Nodes and routers get settings with the new addresses.

use anyhow::Result;

use super::{Fault, Kind, Lane, Outcome};
use crate::claims::Needs;
use crate::rig::Rig;
use crate::slot::STOP_TIMEOUT;

pub(super) const KIND: Kind = Kind {
    name: "addresses",
    lane: Lane::Disturb,
    needs: Needs::Everything,
    seconds: 0..=3,
    draw: |_, _| Box::new(Addresses),
};

struct Addresses;

impl Fault for Addresses {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        std::thread::scope(|scope| {
            let stopping: Vec<_> =
                nodes.iter().map(|node| scope.spawn(|| rig.slots[*node].process.stop(STOP_TIMEOUT))).collect();
            stopping.into_iter().try_for_each(|stopped| stopped.join().expect("stopping does not panic"))
        })?;
        let port = rig.change_port()?;
        Ok(Outcome::Installed(format!("{} nodes, port {port}", nodes.len())))
    }

    fn undo(&mut self, rig: &Rig, nodes: &[usize]) -> Result<()> {
        nodes.iter().try_for_each(|node| rig.slots[*node].process.start())?;
        // Restart the routers with the new settings, as an operator would.
        rig.routers.iter().try_for_each(|router| router.kill().and_then(|()| router.start()))
    }
}
