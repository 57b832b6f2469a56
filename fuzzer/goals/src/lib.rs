//! [`sometimes!`] and [`always!`], for code that misrule tests. Depend on this crate to use them without the
//! rest of misrule.
//!
//! Outside an execution of misrule they do nothing: they load one flag and do not evaluate their condition.
//!
//! They also do not count in code that a crash would have skipped, such as a destructor.
//!
//! ```
//! fn truncate(log: &mut Vec<u64>, length: usize, committed: usize) {
//!     misrule_goals::sometimes!("suffix-truncated", length < log.len());
//!     misrule_goals::always!("committed-entries-stay", length >= committed);
//!     log.truncate(length);
//! }
//! truncate(&mut vec![1, 2, 3], 1, 2);
//! ```

#[doc(hidden)]
pub mod internal;

/// Names a goal: a situation that some execution should reach. It is reached where this line runs and the
/// condition, if there is one, is true. The search returns to goals, and a campaign lists those that it never
/// reached.
///
/// The name is a constant of 1 to 100 bytes on one line. Calls with the same name are one goal. The condition
/// must have no side effects, since only misrule evaluates it.
///
/// ```compile_fail,E0080
/// misrule_goals::sometimes!("", true);
/// ```
#[macro_export]
macro_rules! sometimes {
    ($name:expr $(,)?) => {
        $crate::sometimes!($name, true)
    };
    ($name:expr, $condition:expr $(,)?) => {
        $crate::__site!(Sometimes, $name, $condition, true)
    };
}

/// States an invariant. If the condition is false, the step fails, with the name as its property. Unlike
/// `assert!`, it does not panic, and it does nothing outside misrule.
///
/// Names and conditions follow the rules of [`sometimes!`], but it need not ever run. In the property, spaces
/// and punctuation of the name become `-`.
#[macro_export]
macro_rules! always {
    ($name:expr, $condition:expr $(,)?) => {
        $crate::__site!(Always, $name, $condition, false)
    };
}

/// Assigns the goals of a module and its submodules to one target, in a program that has several. Goals that
/// nobody assigns belong to every target. Repeat it to assign a module to more targets.
///
/// ```
/// // The module that this line is in.
/// misrule_goals::goals_for!("kv");
/// // Another crate or module, by its path.
/// misrule_goals::goals_for!("kv", "my_storage::wal");
/// ```
#[macro_export]
macro_rules! goals_for {
    ($target:expr $(,)?) => {
        $crate::goals_for!($target, ::core::module_path!());
    };
    ($target:expr, $module:expr $(,)?) => {
        $crate::internal::submit! { $crate::internal::Owner { target: $target, module: $module } }
    };
}

/// Puts a call into the catalog, and tells misrule when its condition has the value `$told`.
#[doc(hidden)]
#[macro_export]
macro_rules! __site {
    ($kind:ident, $name:expr, $condition:expr, $told:literal) => {
        if $crate::internal::is_watched() && ::core::convert::identity::<bool>($condition) == $told {
            static MISRULE_SITE: $crate::internal::Site = $crate::internal::Site::new(
                $crate::internal::Kind::$kind,
                $name,
                ::core::module_path!(),
                (::core::file!(), ::core::line!()),
            );
            $crate::internal::submit! { $crate::internal::Listed(&MISRULE_SITE) }
            $crate::internal::tell(&MISRULE_SITE);
        }
    };
}
