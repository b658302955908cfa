using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class StoredValuesTests : IDisposable
{
    private const string Id = "0f8fad5b-d9cb-469f-a165-70867728950e";

    private readonly TempFolder _folder = new();
    private readonly Database _database;

    public StoredValuesTests() => _database = Database.Open(_folder.At(NodeStore.DatabaseName));

    public void Dispose()
    {
        _database.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Values_KeepTheirReleasedKeysAndEncodings()
    {
        var values = new StoredValues(_database);
        Check(values.Pause, new(null), "paused_until_ms=9223372036854775807");
        Check(values.Pause, new(7, 2), "paused_for_ms=2", "paused_until_ms=7");
        Check(values.UploadTotal, new(1, 2), "given_bytes=1", "given_since_ms=2");
        Check(values.TrafficCap, 0, "traffic_cap=0");
        Check(
            values.MonthlyTraffic, new(new(1, 2, 3), new(4, 5, 6), 7), "traffic_bytes=2", "traffic_changed_ms=7",
            "traffic_month=1", "traffic_previous_bytes=5", "traffic_previous_month=4", "traffic_previous_relayed=6",
            "traffic_relayed=3");
        Check(values.SingleCopyNetwork, "ab", "single_copy_network=ab");
        Check(values.FewCopies, new("ab", 2, 1), "few_copies=ab 2 1");
        Check(values.Shortage(Guid.Parse(Id)), 5, $"short_for_ms:{Id}=5");
        Check(values.ConfiguredQuota("/a b"), new(Guid.Parse(Id), 9), $"configured-donation:/a b={Id} 9");
        Check(
            values.EnvironmentQuota("/a"), new(1, 2), "donation-variable:size:/a=1",
            "donation-variable:superseded:/a=2");
    }

    private void Check<T>(StoredValue<T?> stored, T? value, params string[] rows)
    {
        var before = ReadRows();
        Assert.Null(stored.Get());
        stored.Save(value);
        Assert.Equal(rows, ReadRows().Except(before));
        Assert.Equal(value, stored.Get());
        stored.Save(default);
        Assert.Equal(before, ReadRows());
    }

    private string[] ReadRows() => [.. _database.Read(
        session => session.Query("SELECT key || '=' || value FROM meta ORDER BY key", row => row.GetString(0)))];
}
