using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class KeptDataTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    private string DatabasePath => StoreFiles.GetDatabasePath(_folder);

    [Fact]
    public void EveryTable_SaysHowItIsKept()
    {
        StoreFiles.Open(_folder).Dispose();
        var tables = StoreFiles.RunSql(DatabasePath, "SELECT name FROM sqlite_schema WHERE type = 'table'");
        Assert.Equal(tables.Order(), DatabaseSchema.Tables.Keys.Append("meta").Order());
    }

    [Fact]
    public void EveryKey_HasExactlyOneDeclaration()
    {
        StoreFiles.Open(_folder).Dispose();
        var stored = StoreFiles.RunSql(DatabasePath, "SELECT key FROM meta");
        foreach (var name in stored.Concat(MetaKey.Declared.Select(key => key.Name)))
            Assert.Single(MetaKey.Declared, key => key.Covers(name));
        Assert.Throws<InvalidOperationException>(() => MetaKey.TrafficCap.For("_undeclared"));
    }

    [Theory]
    [InlineData("backup")]
    [InlineData("salvage")]
    [InlineData("pages")]
    public void Decisions_Survive_ButNoOrderToDelete(string way)
    {
        var applied = new ConfiguredFolderQuota(Guid.NewGuid(), 5);
        using (var store = StoreFiles.Open(_folder))
        {
            store.Values.DonationDeclined.Save(true);
            store.Values.Pause.Save(new(UntilMs: null));
            store.Values.ConfiguredQuota("/disk").Save(applied);
            store.Values.HistoryHub("lab/m", "main").Save(new() { Endpoint = "http://127.0.0.1:1" });
            store.Values.Drain.Save(new(1, 2));
            store.Values.PostponedDeletions.Save([new(applied.Id, "model")]);
        }

        if (way == "backup") PortableDatabase.Reduce(DatabasePath);
        using var database = Database.Open(way == "backup" ? DatabasePath : _folder.At("new.db"));
        if (way == "salvage") DatabaseSalvage.Salvage(DatabasePath, database);
        if (way == "pages") DatabasePageSalvage.Salvage(DatabasePath, database);

        var values = new StoredValues(database);
        Assert.True(values.DonationDeclined.Get());
        Assert.NotNull(values.Pause.Get());
        Assert.Equal(applied, values.ConfiguredQuota("/disk").Get());
        Assert.NotNull(values.HistoryHub("lab/m", "main").Get());
        Assert.Null(values.Drain.Get());
        Assert.Null(values.PostponedDeletions.Get());
    }
}
