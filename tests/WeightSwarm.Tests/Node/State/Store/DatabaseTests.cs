using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed partial class DatabaseTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    private string DatabasePath => StoreFiles.GetDatabasePath(_folder);

    [Fact]
    public void Open_Version1_MigratesToFreshSchemaAndKeepsRows()
    {
        StoreFiles.RunSql(
            DatabasePath, ReadResource("Migrations/0001-first.sql"), "PRAGMA user_version = 1",
            "PRAGMA application_id = 0x5753776D",
            $"INSERT INTO peer VALUES (x'{new string('a', 64)}', '127.0.0.1:7', 5)");

        using (var store = StoreFiles.Open(_folder))
        {
            Assert.Single(store.Peers.Load(10));
            Assert.Empty(store.Peers.LoadAnchors());
        }

        using var fresh = new TempFolder();
        StoreFiles.Open(fresh).Dispose();
        Assert.Equal(ReadSchema(StoreFiles.GetDatabasePath(fresh)), ReadSchema(DatabasePath));
    }

    [Fact]
    public void Open_Version13_KeepsLabels()
    {
        StoreFiles.RunSql(DatabasePath,
        [
            .. ReadMigrationsUpTo(13), "PRAGMA user_version = 13", "PRAGMA application_id = 0x5753776D",
            "INSERT INTO label VALUES (1, 'acme', 'attic')",
        ]);
        using var store = StoreFiles.Open(_folder);
        Assert.Equal(new FailureDomainLabels("acme", "attic", 0, ""), store.Values.Labels.Get());
    }

    [Fact]
    public void Open_Version14_KeepsLabels_AndHasNoNotificationRecipients()
    {
        StoreFiles.RunSql(DatabasePath,
        [
            .. ReadMigrationsUpTo(14), "PRAGMA user_version = 14", "PRAGMA application_id = 0x5753776D",
            "INSERT INTO label VALUES (1, 'acme', 'attic', 3320, 'DE')",
        ]);
        using var store = StoreFiles.Open(_folder);
        Assert.Equal(new FailureDomainLabels("acme", "attic", 3320, "DE"), store.Values.Labels.Get());
        Assert.Empty(store.Notifications.ListRecipients());
        Assert.Equal(0, store.Notifications.GetHistory("a@example.org").SentMs);
    }

    [Fact]
    public void Open_Version18_DropsOnlyTheMarksOfCachedSlices()
    {
        var (model, slice) = (new string('a', 64), "x'020000000400000000000000'");
        StoreFiles.RunSql(DatabasePath,
        [
            .. ReadMigrationsUpTo(18), "PRAGMA user_version = 18", "PRAGMA application_id = 0x5753776D",
            $"INSERT INTO meta VALUES ('cached:{model}', {slice}), ('surplus:{model}', {slice})",
        ]);

        StoreFiles.Open(_folder).Dispose();

        Assert.Equal(
            [$"surplus:{model}"], StoreFiles.RunSql(DatabasePath, $"SELECT key FROM meta WHERE key GLOB '*{model}'"));
    }

    [Fact]
    public void Migrations_Numbers_RunFromOneWithoutGap()
    {
        var numbers = typeof(NodeStore).Assembly.GetManifestResourceNames()
            .Where(n => n.StartsWith("Migrations/", StringComparison.Ordinal))
            .Select(n => int.Parse(n.AsSpan("Migrations/".Length, 4), CultureInfo.InvariantCulture))
            .Order().ToArray();
        Assert.Equal(Enumerable.Range(1, numbers.Length), numbers);
        StoreFiles.Open(_folder).Dispose();
        Assert.Equal([$"{numbers[^1]}"], StoreFiles.RunSql(DatabasePath, "PRAGMA user_version"));
    }

    [Fact]
    public void Open_NewerVersion_IsRejectedAndUntouched()
    {
        StoreFiles.Open(_folder).Dispose();
        StoreFiles.RunSql(DatabasePath, "PRAGMA user_version = 99");
        var before = StoreFiles.ComputeFingerprint(_folder);

        var error = Assert.Throws<NodeStoreException>(() => StoreFiles.Open(_folder));

        Assert.Contains("version 99", error.Message, StringComparison.Ordinal);
        Assert.Contains(DatabasePath, error.Message, StringComparison.Ordinal);
        Assert.Equal(before, StoreFiles.ComputeFingerprint(_folder));
    }

    [Fact]
    public void Open_DatabaseOfAnotherProgram_IsRejectedAndUntouched()
    {
        StoreFiles.RunSql(DatabasePath, "CREATE TABLE bookmark (url TEXT)");
        var before = StoreFiles.ComputeFingerprint(_folder);

        var error = Assert.Throws<NodeStoreException>(() => StoreFiles.Open(_folder));

        Assert.Contains("another program", error.Message, StringComparison.Ordinal);
        Assert.Equal(before, StoreFiles.ComputeFingerprint(_folder));
    }

    [Fact]
    public void Database_DamagedWhileOpen_ThrowsAndWritesNothingMore()
    {
        FillAndClose();
        var store = StoreFiles.Open(_folder);
        Damage(0.6);
        var before = StoreFiles.ComputeFingerprint(_folder);

        var first = Assert.Throws<DatabaseCorruptException>(() => store.Records.LoadAll());
        Assert.Throws<DatabaseCorruptException>(() => store.Records.Upsert(CreateRecords(1000, 1)));
        store.Dispose();

        Assert.Equal(DatabasePath, first.DatabasePath);
        Assert.Equal(before, StoreFiles.ComputeFingerprint(_folder));
    }

    [Fact]
    public void Open_AfterCrash_ReportsUncleanShutdown()
    {
        using (var store = StoreFiles.Open(_folder))
        {
            Assert.True(store.ClosedCleanly, "a new store must count as closed cleanly");
            using var crashed = StoreFiles.SnapshotAsCrashed(_folder);
            using var after = StoreFiles.Open(crashed);
            Assert.False(after.ClosedCleanly);
        }
        using var reopened = StoreFiles.Open(_folder);
        Assert.True(reopened.ClosedCleanly);
    }

    [Fact]
    public void Open_MissingFolder_ReportsPath()
    {
        var path = _folder.At("missing");
        var error = Assert.Throws<NodeStoreException>(() => NodeStore.Open(path, StoreFiles.Time));
        Assert.Contains(path, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Open_Twice_UsesAWriteAheadLog()
    {
        StoreFiles.Open(_folder).Dispose();
        using var store = StoreFiles.Open(_folder);
        // Bytes 18 and 19 of the header are 2 for a database in WAL mode (SQLite file format, section 1.3).
        Assert.Equal([2, 2], File.ReadAllBytes(DatabasePath)[18..20]);
    }

    private void FillAndClose()
    {
        using var store = StoreFiles.Open(_folder);
        store.Records.Upsert(CreateRecords(0, 500));
    }

    private void Damage(double where)
    {
        using var file = SharedFile.OpenWrite(DatabasePath);
        var page = (long)(file.Length / 4096 * where);
        file.Position = page * 4096;
        var garbage = new byte[3 * 4096];
        Array.Fill(garbage, (byte)0xA5);
        file.Write(garbage);
    }

    private static IEnumerable<StoredRecord> CreateRecords(int first, int count) =>
        Enumerable.Range(first, count).Select(
        n => new StoredRecord(
            new StoredRecordKey(NodeId.FromPublicKey(Encoding.ASCII.GetBytes($"{n}")), Kind: 3, Subject: default),
            Seq: 1, ExpiresMs: 1, new byte[700]));

    private static List<string> ReadSchema(string path) => StoreFiles
        .RunSql(
            path, "SELECT type, name, tbl_name, sql FROM sqlite_schema ORDER BY type, name", "PRAGMA user_version",
            "PRAGMA application_id")
        .ConvertAll(row => WhitespaceRegex().Replace(row, " "));

    private static IEnumerable<string> ReadMigrationsUpTo(int version) => Enumerable.Range(1, version).Select(number =>
        ReadResource(typeof(NodeStore).Assembly.GetManifestResourceNames()
            .Single(n => n.StartsWith($"Migrations/{number:D4}-", StringComparison.Ordinal))));

    private static string ReadResource(string name)
    {
        using var stream = typeof(NodeStore).Assembly.GetManifestResourceStream(name);
        Assert.NotNull(stream);
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex WhitespaceRegex();
}
