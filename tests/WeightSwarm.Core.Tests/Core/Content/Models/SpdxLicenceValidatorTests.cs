using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class SpdxLicenceValidatorTests
{
    [Theory]
    [InlineData("MIT", "MIT")]
    [InlineData("apache-2.0", "Apache-2.0")]
    [InlineData(" gpl-2.0-or-later ", "GPL-2.0-or-later")]
    [InlineData("gpl-2.0+", "GPL-2.0+")]
    [InlineData("cc-by-nc-4.0", "CC-BY-NC-4.0")]
    [InlineData("licenseref-GEMMA", "LicenseRef-gemma")]
    [InlineData("licenseref-Acme.Model-1", "LicenseRef-Acme.Model-1")]
    [InlineData("mit or apache-2.0", "MIT OR Apache-2.0")]
    [InlineData("(MIT  or Apache-2.0)and cc0-1.0", "(MIT OR Apache-2.0) AND CC0-1.0")]
    [InlineData("GPL-2.0-only with classpath-exception-2.0", "GPL-2.0-only WITH Classpath-exception-2.0")]
    public void Check_ValidLicence_ReturnsCanonicalSpelling(string text, string canonical)
    {
        var result = SpdxLicenceValidator.Check(text);
        Assert.True(result.Licence is not null, result.Reason);
        Assert.Equal(canonical, result.Licence);
    }

    [Theory]
    [InlineData("apache2", "Apache-2.0")]
    [InlineData("apache", "Apache-1.0")]
    [InlineData("llama3.1", "LicenseRef-llama3.1")]
    [InlineData("gemma", "LicenseRef-gemma")]
    [InlineData("creativeml-openrail-m", "LicenseRef-creativeml-openrail-m")]
    [InlineData("MTI", "MIT")]
    public void Check_UnknownIdentifier_SuggestsTheNearest(string text, string expected)
    {
        var result = SpdxLicenceValidator.Check(text);
        Assert.Null(result.Licence);
        Assert.Contains(expected, result.Suggestions);
        Assert.Contains(expected, result.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "empty")]
    [InlineData("   ", "empty")]
    [InlineData("completely-made-up-thing", "LicenseRef-NAME")]
    [InlineData("LicenseRef-", "not an SPDX licence")]
    [InlineData("LicenseRef-a_b", "not an SPDX licence")]
    [InlineData("MIT OR", "ends where")]
    [InlineData("OR MIT", "found 'OR' where a licence")]
    [InlineData("MIT MIT", "found 'MIT' where AND")]
    [InlineData("(MIT", "closing parenthesis")]
    [InlineData("MIT)", "has no matching '('")]
    [InlineData("()", "found ')' where a licence")]
    [InlineData("(MIT) WITH Classpath-exception-2.0", "WITH must follow a licence")]
    [InlineData("MIT WITH (MIT)", "found '(' where an SPDX exception")]
    [InlineData("MIT WITH MIT", "not an SPDX exception")]
    public void Check_InvalidExpression_ReportsReason(string text, string expectedReason)
    {
        var result = SpdxLicenceValidator.Check(text);
        Assert.Null(result.Licence);
        Assert.Contains(expectedReason, result.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Check_OverlongExpression_IsRejected() =>
        Assert.Contains(
            "more than 256", SpdxLicenceValidator.Check(new string('(', 257)).Reason, StringComparison.Ordinal);
}
