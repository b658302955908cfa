namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>The remedies that both a command and a button can carry out. Ids are complete.</summary>
public enum RemedyActionKind
{
    /// <summary>Creates an invite.</summary>
    Invite,

    /// <summary>Asks for an invite, or for another address of the inviting node.</summary>
    ChangeNetwork,

    /// <summary>Approves the nodes whose ids are the subjects.</summary>
    Approve,

    /// <summary>Counts the nodes whose ids are the subjects as another location.</summary>
    Separate,

    /// <summary>Counts every node as a location.</summary>
    CountEachNode,

    /// <summary>Shows the network's target, and lets the founder change it.</summary>
    SetTarget,

    /// <summary>Accepts a single copy; the value "undo" withdraws that.</summary>
    AcceptSingleCopy,

    /// <summary>Accepts the copies that the network can hold; the value "undo" withdraws that.</summary>
    AcceptFewCopies,

    /// <summary>Ends the owner's pause.</summary>
    Resume,

    /// <summary>Asks for a donation, starting from a folder (the subject) and a size (the value), if given.</summary>
    Donate,

    /// <summary>Gives up the donated folder that is the subject.</summary>
    StopDonating,

    /// <summary>Takes over another node's folder (the subject), with the value as its size.</summary>
    TakeOver,

    /// <summary>Cancels the handover of a folder or model (the subject), or else of the node.</summary>
    CancelHandover,

    /// <summary>Sets a deadline for the handover of folders or models (the subjects), or else of the node.</summary>
    ForceHandover,
    /// <summary>Lets the handover of the subjects (ids) leave one copy of each.</summary>
    LeaveOneCopy,

    /// <summary>Removes the subjects (ids) from this node, or all withdrawn models if that is the value.</summary>
    Remove,

    /// <summary>Removes the subject, a model id or NAME@COMMIT, from the catalogue.</summary>
    Withdraw,

    /// <summary>Adds the subject, a repository or a magnet link; the value is its hub, if not the default.</summary>
    Add,

    /// <summary>Shows the state of the model whose id is the subject.</summary>
    ShowModel,

    /// <summary>Lists the models.</summary>
    ShowModels,

    /// <summary>Lists the members.</summary>
    ShowMembers,

    /// <summary>Lists the proposals.</summary>
    ShowProposals,

    /// <summary>Lists the downloads.</summary>
    ShowJobs,

    /// <summary>Lists the follow rules, and the models of the one that is the subject.</summary>
    ShowRules,

    /// <summary>Shows the limits, and lets the owner change them.</summary>
    ShowLimits,

    /// <summary>Verifies every copy on this node.</summary>
    Verify,

    /// <summary>Sends a test notification to every recipient.</summary>
    TestNotifications,

    /// <summary>Reads the configuration again.</summary>
    ReloadSettings,

    /// <summary>Updates the published site without waiting for the next attempt.</summary>
    RetryPublishing,

    /// <summary>Stops updating the published site.</summary>
    StopPublishing,

    /// <summary>Returns the withdrawn model whose id is the subject to the catalogue.</summary>
    Relist,

    /// <summary>Cancels the download of the subject, whose job number is the value.</summary>
    CancelJob,

    /// <summary>Checks every follow rule now.</summary>
    CheckRules,

    /// <summary>Resumes the follow rule that is the subject.</summary>
    ResumeRule,

    /// <summary>Sets the budget of the follow rule that is the subject to the value.</summary>
    SetRuleBudget,

    /// <summary>Excludes the value from the follow rule that is the subject.</summary>
    ExcludeFromRule,

    /// <summary>Removes the follow rule that is the subject.</summary>
    Unfollow,
}
