//! Errors from looking up and exploring models.

use crate::Refusal;

/// Why a model could not be checked or drawn. A violated property is a [`Verdict`](crate::Verdict), not an
/// error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ModelError {
    /// No model has this name; nothing was explored.
    #[error("no model is called `{name}`; there are: {known}")]
    UnknownModel {
        /// The name asked for.
        name: String,
        /// The known names, separated by commas.
        known: String,
    },
    /// The model exists but not at this size; nothing was explored.
    #[error("model `{model}` has sizes {min} to {max} ({meaning}), not {size}")]
    SizeOutOfRange {
        /// The model.
        model: &'static str,
        /// The size asked for.
        size: u8,
        /// The smallest size.
        min: u8,
        /// The largest size.
        max: u8,
        /// What a size counts.
        meaning: &'static str,
    },
    /// The graph exceeds the caller's limit. The partial graph is dropped.
    #[error("the graph has more than {limit} states; use a smaller model or raise the limit")]
    TooManyStates {
        /// The limit given.
        limit: u32,
    },
    /// The model lists an action as enabled and then refuses it, which is a bug in the model. The exploration
    /// stops, because its counts would be meaningless.
    #[error(
        "the model lists {action} as enabled and refuses it ({}): its `enabled` and `step` differ",
        refusal.0
    )]
    EnabledRefused {
        /// The action, as its `Debug` form.
        action: String,
        /// The refusal that `step` returned.
        refusal: Refusal,
    },
    /// The path to a visited state cannot be reconstructed, which is a bug in the model. No verdicts are
    /// returned, because they would lack their counterexamples.
    #[error(
        "the path to a state cannot be found again: the model is not deterministic \
         (does it iterate over a hash map?)"
    )]
    PathLost,
}
