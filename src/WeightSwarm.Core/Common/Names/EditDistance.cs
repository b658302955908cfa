namespace WeightSwarm.Core.Common.Names;

/// <summary>
/// How many letters are to be added, dropped, replaced or swapped with the next one: Levenshtein's distance, with
/// Damerau's swaps, each letter being touched once.
/// </summary>
public static class EditDistance
{
    /// <summary>Of two texts; takes the product of their lengths in time.</summary>
    public static int Of(string a, string b)
    {
        var (older, old, row) = (new int[b.Length + 1], new int[b.Length + 1], new int[b.Length + 1]);
        for (var j = 0; j <= b.Length; j++) row[j] = j;
        for (var i = 1; i <= a.Length; i++)
        {
            (older, old, row) = (old, row, older);
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var replaced = old[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
                row[j] = Math.Min(replaced, Math.Min(old[j], row[j - 1]) + 1);
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                    row[j] = Math.Min(row[j], older[j - 2] + 1);
            }
        }
        return row[b.Length];
    }
}
