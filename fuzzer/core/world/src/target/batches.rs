//! Batches: a node takes several inputs before it writes and sends, as real event loops do.

use crate::adapter::context::Context;
use crate::adapter::settings::{Setting, Settings};
use crate::adapter::setup::Setup;
use crate::adapter::system::Input;
use crate::schedule::vocabulary::Vocabulary;
use crate::target::Target;

/// Lets the schedule decide when a node flushes the writes and messages that its inputs have caused.
///
/// Each input stays a step of its own, so checkers and models see them one by one. The local step `end-batch`
/// does the rest, and any other input may come before it. Declare it with [`Target::batches`].
///
/// During a batch, the view shows the state in memory, and must count only synced state as durable. If the
/// commit index counts the node's own unsynced entries, cap it at the synced length, but never lower an index
/// that the view has shown. Do not hide other commits until the batch ends: the leader may have stepped down
/// by then, and a model would refuse them.
///
/// ```
/// # use misrule_world::{Batches, Context, Input};
/// # struct Server;
/// # impl Server {
/// #     fn take(&mut self, _: Input<()>) {}
/// #     fn has_work(&self) -> bool { true }
/// #     fn write_and_send(&mut self, _: &mut Context<()>) {}
/// # }
/// fn handle(batches: Batches, server: &mut Server, input: Input<()>, cx: &mut Context<()>) {
///     if !batches.ends(&input) {
///         server.take(input);
///         if server.has_work() && batches.defers(cx) {
///             return;
///         }
///     }
///     server.write_and_send(cx);
/// }
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Batches {
    step: u8,
    is_on: bool,
}

impl Batches {
    /// The name of the setting.
    pub const SETTING: &str = "batches";
    /// The name of the local step.
    pub const STEP: &str = "end-batch";

    /// Adds the local step `end-batch` to the vocabulary, after the others.
    ///
    /// # Panics
    /// If the target lacks [`Target::batches`].
    pub fn new(setup: &Setup, vocabulary: &mut Vocabulary) -> Self {
        let step = vocabulary.locals.len() as u8;
        vocabulary.locals.push(Self::STEP);
        Self { step, is_on: setup.settings.is_on(Self::SETTING) }
    }

    /// Whether the target has the setting `batches`, and it is on.
    pub fn are_on(settings: &Settings) -> bool {
        settings.has(Self::SETTING, "on")
    }

    /// Whether the setting `batches` is on.
    pub fn is_on(self) -> bool {
        self.is_on
    }

    /// Whether this input ends the batch. The node must then write and send.
    pub fn ends<M>(self, input: &Input<M>) -> bool {
        matches!(input, Input::Local(step) if *step == self.step)
    }

    /// Leaves writing and sending to `end-batch`. Returns false if batches are off: then do it now.
    #[must_use]
    pub fn defers<M>(self, cx: &mut Context<M>) -> bool {
        if self.is_on {
            cx.enable_local(self.step);
        }
        self.is_on
    }
}

impl Target {
    /// Adds the setting `batches` for [`Batches`]. It is off by default, and `--vary` draws it.
    #[must_use]
    pub fn batches(self) -> Self {
        let help = "whether a node may take several inputs before it writes and sends";
        self.setting(Setting::switch(Batches::SETTING, false, help)).survives(Batches::SETTING, &["on"])
    }
}
