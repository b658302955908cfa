namespace WeightSwarm.Core.Common.Collections;

/// <summary>Helpers for dictionaries of collections.</summary>
public static class DictionaryExtensions
{
    /// <summary>Returns a key's value, adding a new one if there is none.</summary>
    public static TValue GetOrAdd<TKey, TValue>(this IDictionary<TKey, TValue> map, TKey key) where TValue : new() =>
        map.TryGetValue(key, out var value) ? value : map[key] = new TValue();

    internal static void RemoveWhere<TKey, TValue>(this IDictionary<TKey, TValue> map, Func<TKey, TValue, bool> matches)
    {
        foreach (var (key, _) in map.Where(pair => matches(pair.Key, pair.Value)).ToList()) map.Remove(key);
    }
}
