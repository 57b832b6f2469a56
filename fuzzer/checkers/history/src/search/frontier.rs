//! Which operations may be placed next.

/// The operations that may be placed next. The search iterates over them by position. A position stays valid
/// while operations are *lifted* (removed because they are placed) and put back.
pub(crate) trait Frontier {
    /// Whether operations are ordered by time; otherwise only within a client.
    const REAL_TIME: bool;
    /// The first operation at or after `position`, with its position.
    fn find(&self, position: usize) -> Option<(usize, usize)>;
    /// The position of an operation.
    fn position(&self, item: usize) -> usize;
    fn lift(&mut self, item: usize);
    /// Undoes the last [`lift`](Self::lift).
    fn unlift(&mut self, item: usize);
    /// Identifies the set of lifted operations. The key does not grow with their number.
    fn key(&self) -> Box<[u32]>;
    /// The operation that was answered first, of those not lifted.
    fn most_urgent(&self) -> Option<usize>;

    /// All operations that may be next.
    fn all(&self) -> impl Iterator<Item = usize> {
        std::iter::successors(self.find(0), |(position, _)| self.find(position + 1)).map(|(_, item)| item)
    }
}
