using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Tests.Core.Common.Names;

public sealed class NameSuggestionsTests
{
    private static readonly string[] _names = ["status", "health", "ls", "restore", "donate", "donations", "drain"];

    [Theory]
    [InlineData("statsu", "status")]
    [InlineData("STATUS", "status")]
    [InlineData("sl", "ls")]
    [InlineData("donat", "donate", "donations")]
    [InlineData("rest", "restore")]
    [InlineData("x")]
    [InlineData("")]
    [InlineData("bogus")]
    public void Find_MistypedName_ReturnsClosestFirst(string typed, params string[] expected) =>
        Assert.Equal(expected, NameSuggestions.Find(typed, _names));

    [Fact]
    public void FormatQuestion_WithoutNames_IsEmpty() => Assert.Empty(NameSuggestions.FormatQuestion([]));
}
