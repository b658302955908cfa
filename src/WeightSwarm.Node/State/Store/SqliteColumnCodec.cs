using Microsoft.Data.Sqlite;

namespace WeightSwarm.Node.State.Store;

/// <summary>Converts values to and from their representation in SQLite columns.</summary>
internal static class SqliteColumnCodec
{
    internal static byte[] ReadBytes(this SqliteDataReader row, int column) => row.GetFieldValue<byte[]>(column);

    internal static Hash256 ReadHash(this SqliteDataReader row, int column) => new(row.ReadBytes(column));

    internal static NodeId ReadNodeId(this SqliteDataReader row, int column) => new(row.ReadHash(column));

    internal static ulong ReadUnsigned(this SqliteDataReader row, int column) => unchecked((ulong)row.GetInt64(column));

    internal static IPEndPoint ReadEndPoint(this SqliteDataReader row, int column) =>
        IPEndPoint.Parse(row.GetString(column));

    internal static Guid ReadGuid(this SqliteDataReader row, int column) => new(row.ReadBytes(column), bigEndian: true);

    internal static long ToSigned(ulong value) => unchecked((long)value);

    internal static byte[] ToBlob(Guid id) => id.ToByteArray(bigEndian: true);
}
