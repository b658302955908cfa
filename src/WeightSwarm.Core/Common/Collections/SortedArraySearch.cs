namespace WeightSwarm.Core.Common.Collections;

internal static class SortedArraySearch
{
    /// <summary>
    /// Returns the index of the first item whose key is at least <paramref name="key"/>, or the array's length if there
    /// is none. The keys must be in ascending order.
    /// </summary>
    public static int LowerBound<T, TKey>(this ImmutableArray<T> items, TKey key, Func<T, TKey> getKey)
        where TKey : IComparable<TKey>
    {
        int low = 0, high = items.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (getKey(items[middle]).CompareTo(key) < 0) low = middle + 1;
            else high = middle;
        }
        return low;
    }
}
