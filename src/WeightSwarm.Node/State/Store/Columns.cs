using System.Net;
using Microsoft.Data.Sqlite;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Node.State.Store;

/// <summary>Converts values to and from their column representation.</summary>
internal static class Columns
{
    internal static byte[] Bytes(this SqliteDataReader row, int column) => row.GetFieldValue<byte[]>(column);

    internal static Hash256 Hash(this SqliteDataReader row, int column) => new(row.Bytes(column));

    internal static NodeId Node(this SqliteDataReader row, int column) => new(row.Hash(column));

    internal static ulong Unsigned(this SqliteDataReader row, int column) => unchecked((ulong)row.GetInt64(column));

    internal static IPEndPoint EndPoint(this SqliteDataReader row, int column) =>
        IPEndPoint.Parse(row.GetString(column));

    internal static Guid Id(this SqliteDataReader row, int column) => new(row.Bytes(column), bigEndian: true);

    internal static long Signed(ulong value) => unchecked((long)value);

    internal static byte[] Of(Guid id) => id.ToByteArray(bigEndian: true);
}
