using WeightSwarm.Cli.Output;

namespace WeightSwarm.Tests.Cli.Output;

public class DisplayFormatterTests
{
    [Fact]
    public void FormatAge_FutureTime_IsJustNow() =>
        Assert.Equal("just now", DisplayFormatter.FormatAge(2000, DateTimeOffset.FromUnixTimeMilliseconds(1000)));

    [Fact]
    public void FormatAge_UnknownTime_IsADash() =>
        Assert.Equal("-", DisplayFormatter.FormatAge(0, DateTimeOffset.UnixEpoch));

    [Fact]
    public void Table_AlignsNumbersRight_AndDoesNotPadLastColumn()
    {
        var table = new Table("NAME", ">SIZE", "REASON");
        table.Add("a", "1 B", "x");
        table.Add("longer", "1000 B", "");
        Assert.Equal(
            ["NAME       SIZE   REASON", "a           1 B   x", "longer   1000 B   "],
            new TableLayout(table, int.MaxValue).GetLines()
                .Select(line => string.Concat(line.Select(cell => cell.Text))));
    }

    [Fact]
    public void Table_RowWithWrongCellCount_Throws() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new Table("A", "B").Add("only one"));
}
