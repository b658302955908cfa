using System.Text.Json;

namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// Converts states and error codes to and from their names in protos, JSON and files: <c>NoSuchModel</c> is
/// "no-such-model". Scripts depend on these names, so renaming such a member is a breaking change.
/// </summary>
public static class EnumNames
{
    /// <summary>Returns a member's name in kebab case.</summary>
    public static string ToName<T>(this T value)
        where T : struct, Enum => Table<T>.Names[Array.IndexOf(Table<T>.Values, value)];

    /// <summary>Returns the member with a name; null if it is empty or unknown, as from another version.</summary>
    public static T? Parse<T>(string? name)
        where T : struct, Enum
    {
        var index = Array.IndexOf(Table<T>.Names, name);
        return index < 0 ? null : Table<T>.Values[index];
    }

    private static class Table<T>
        where T : struct, Enum
    {
        public static readonly T[] Values = Enum.GetValues<T>();
        public static readonly string[] Names =
            [.. Enum.GetNames<T>().Select(JsonNamingPolicy.KebabCaseLower.ConvertName)];
    }
}
