//! What small-raft needs of `misrule_world`, as a plain list of effects: so its sources compile here
//! unmodified, and each tool can carry out the effects in its own way.

pub type NodeId = u8;

/// A disk operation failed. It does not happen here.
#[derive(Debug)]
pub struct DiskError;

/// What a server is given.
#[derive(Clone, Copy, Debug)]
pub enum Input<M> {
    Message { from: NodeId, message: M },
    Timer(u8),
    Local(u8),
    Request { operation: u8, argument: u32, call: Option<Call> },
}

/// A call of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Call(u32);

impl Call {
    pub const NUMBER_MAX: u32 = (1 << 24) - 1;

    pub fn new(client: u8, number: u32) -> Option<Self> {
        (number > 0).then_some(Self(u32::from(client) << 24 | number))
    }

    pub fn client(self) -> u8 {
        (self.0 >> 24) as u8
    }

    pub fn number(self) -> u32 {
        self.0 & Self::NUMBER_MAX
    }
}

/// The answer to a call.
#[derive(Clone, Copy, Debug)]
#[expect(dead_code, reason = "the checks read logs, not answers")]
pub enum Answer {
    Number(u32),
    Failed,
}

/// Records, of which the first ones are synced.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    records: Vec<[u8; 14]>,
    synced: usize,
}

impl Disk {
    pub fn read(&self, mut visit: impl FnMut(&[u8])) -> Result<(), DiskError> {
        self.records.iter().for_each(|record| visit(record));
        Ok(())
    }

    pub fn append(&mut self, record: &[u8]) -> Result<(), DiskError> {
        let mut padded = [0; 14];
        padded[..record.len()].copy_from_slice(record);
        self.records.push(padded);
        Ok(())
    }

    pub fn sync(&mut self) -> Result<(), DiskError> {
        self.synced = self.records.len();
        Ok(())
    }

    /// What a crash leaves.
    pub fn crash(&mut self) {
        self.records.truncate(self.synced);
    }
}

/// What a server did.
#[derive(Clone, Debug)]
pub struct Context<M> {
    pub me: NodeId,
    pub disk: Disk,
    /// Timers that are set, and local steps that are enabled: bit sets.
    pub timers: u8,
    pub locals: u8,
    pub sent: Vec<(NodeId, M)>,
    pub answers: Vec<(Call, Answer)>,
}

impl<M> Context<M> {
    pub fn new(me: NodeId, disk: Disk) -> Self {
        Self { me, disk, timers: 0, locals: 0, sent: Vec::new(), answers: Vec::new() }
    }

    pub fn me(&self) -> NodeId {
        self.me
    }

    pub fn disk(&mut self) -> &mut Disk {
        &mut self.disk
    }

    pub fn send(&mut self, to: NodeId, message: M) {
        self.sent.push((to, message));
    }

    pub fn answer(&mut self, call: Call, answer: Answer) {
        self.answers.push((call, answer));
    }

    pub fn set_timer(&mut self, timer: u8) {
        self.timers |= 1 << timer;
    }

    pub fn cancel_timer(&mut self, timer: u8) {
        self.timers &= !(1 << timer);
    }

    pub fn enable_local(&mut self, step: u8) {
        self.locals |= 1 << step;
    }

    pub fn disable_local(&mut self, step: u8) {
        self.locals &= !(1 << step);
    }
}

/// The positions of the bits that are set.
pub fn bits(set: u64) -> impl Iterator<Item = u8> {
    (0..64).filter(move |at| set >> at & 1 == 1)
}

/// Spreads the bits of a number (the finalizer of `splitmix64`).
pub fn mix(number: u64) -> u64 {
    let number = number.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let number = (number ^ number >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let number = (number ^ number >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    number ^ number >> 31
}
