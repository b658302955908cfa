using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

internal static class TestRestoreMapper
{
    public static DrillInfo Map(TestRestoreRecord record) => new()
    {
        AtMs = (ulong)record.AtMs,
        Milliseconds = (ulong)record.TookMs,
        Bytes = (ulong)record.Bytes,
        Ok = record.Ok,
        Outcome = record.Outcome,
    };
}
