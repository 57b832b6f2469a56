//! LibAFL's clock, which stands still.

/// Without its feature `std`, LibAFL asks the program for the time under this name. It only stamps its state
/// with it, and a task must be a pure function of its input.
#[expect(unsafe_code, reason = "the name is LibAFL's, and nothing else defines it")]
#[unsafe(no_mangle)]
extern "C" fn external_current_millis() -> u64 {
    0
}
