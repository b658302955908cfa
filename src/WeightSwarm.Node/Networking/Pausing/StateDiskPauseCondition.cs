using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Pauses fetches while the state folder cannot be written, because they could not be recorded.</summary>
internal sealed class StateDiskPauseCondition(NodeStore store) : IPauseCondition
{
    public bool PausesOnlyFetches => true;

    public PauseReason? Check() => store.Writability.Check() is { } fault
        ? new PauseReason("state-disk", $"while {fault.Cause}", fault.Remedy) : null;
}
