using WeightSwarm.Cli.Output;

namespace WeightSwarm.Tests.Cli.Output;

public sealed class TableTests
{
    [Fact]
    public void PipedOutput_HasAllColumns_AndOneLinePerRow() => Assert.Equal(
        """
        NAME                                  SIZE   LICENCE      STATE
        meta-llama/Llama-3.1-8B-Instruct     16 GB   llama3.1     kept here: all of it, checked today
        org/m                              1.21 GB   apache-2.0   -

        """, Print(int.MaxValue));

    [Fact]
    public void NarrowTerminal_HidesOptionalColumn_AndWrapsText() => Assert.Equal(
        """
        NAME                                  SIZE   STATE
        meta-llama/Llama-3.1-8B-Instruct     16 GB   kept here: all of it,
                                                     checked today
        org/m                              1.21 GB   -
        (--wide also shows LICENCE)

        """, Print(70));

    [Fact]
    public void LongName_IsPrintedAboveItsRow() => Assert.Equal(
        """
        NAME       SIZE   STATE
        meta-llama/Llama-3.1-8B-Instruct
                  16 GB   kept here: all of it, checked
                          today
        org/m   1.21 GB   -
        (--wide also shows LICENCE)

        """, Print(48));

    [Fact]
    public void VeryNarrowTerminal_PrintsOneBlockPerRow() => Assert.Equal(
        """
        meta-llama/Llama-3.1-8B-
        Instruct
          Size: 16 GB
          State: kept here: all of
            it, checked today
        org/m
          Size: 1.21 GB
        (--wide also shows LICENCE)

        """, Print(28));

    [Fact]
    public void CommandInACell_IsCompleted_AndGoesBelowItsRowIfTheColumnIsTooNarrow()
    {
        var table = new Table("FOLDER", ">USED", "STATE");
        table.Add("/mnt/a-disk-with-a-long-name", "16 GB", "failed: run `weightswarm donate SIZE PATH`, and retry");
        table.Add("/mnt/b", "1 GB", "see `weightswarm ls`");
        using var text = new StringWriter { NewLine = "\n" };
        var commands = new SuggestedCommandRewriter(_ => true) { UsesSudo = true };

        new TextOutput(text, TimeProvider.System, colour: false, 66) { Commands = commands }.Table(table);

        Assert.Equal(
            """
            FOLDER                          USED   STATE
            /mnt/a-disk-with-a-long-name   16 GB   failed:
              run `sudo weightswarm donate SIZE PATH`, and retry
            /mnt/b                          1 GB   see `sudo weightswarm ls`

            """, text.ToString());
    }

    [Fact]
    public void Wide_ShowsAllColumns_HoweverNarrowTheTerminal() =>
        Assert.Equal(Print(int.MaxValue), Print(30, isWide: true));

    [Theory]
    [InlineData("模型")]
    [InlineData("e\u0301e\u0301e\u0301e\u0301")]
    [InlineData("🦙🦙")]
    public void Columns_AreAligned_ForWideAndCombiningCharacters(string name)
    {
        var table = new Table("NAME", "STATE");
        table.Add(name, "x");
        table.Add("four", "x");
        using var text = new StringWriter { NewLine = "\n" };
        new TextOutput(text, TimeProvider.System, colour: false, 40).Table(table);
        Assert.Equal($"NAME   STATE\n{name}   x\nfour   x\n", text.ToString());
    }

    [Fact]
    public void AtEveryWidth_LinesFit_AndNamesAreNotTruncated()
    {
        string[] names =
        [
            "someone/" + string.Concat(Enumerable.Repeat("Long-Name-", 9)) + "1",
            "someone/" + string.Concat(Enumerable.Repeat("Long-Name-", 9)) + "2",
            "組織/" + string.Concat(Enumerable.Repeat("模型", 20)),
            new string('x', 96),
        ];
        for (var width = 20; width <= 160; width++)
        {
            var table = new Table("NAME", "REVISION", ">SIZE", "?FROM", "STATE");
            foreach (var name in names)
                table.Add(name, "5fa94bdc1dc1", "1.5 GB", name, "held by others, not by this one");
            using var text = new StringWriter { NewLine = "\n" };
            new TextOutput(text, TimeProvider.System, colour: false, width).Table(table);
            Assert.All(text.ToString().Split('\n'), line => Assert.InRange(TextWrapper.GetWidth(line), 0, width));
            var letters = string.Concat(text.ToString().Where(c => !char.IsWhiteSpace(c)));
            Assert.All(names, name => Assert.Contains(name, letters, StringComparison.Ordinal));
        }
    }

    private static string Print(int width, bool isWide = false)
    {
        var table = new Table("NAME", ">SIZE", "?LICENCE", "STATE");
        table.Add("meta-llama/Llama-3.1-8B-Instruct", "16 GB", "llama3.1", "kept here: all of it, checked today");
        table.Add("org/m", "1.21 GB", "apache-2.0", "-");
        using var text = new StringWriter { NewLine = "\n" };
        var output = new TextOutput(text, TimeProvider.System, colour: false, width) { IsWide = isWide };
        output.Table(table);
        output.WriteHiddenColumns();
        return text.ToString();
    }
}
