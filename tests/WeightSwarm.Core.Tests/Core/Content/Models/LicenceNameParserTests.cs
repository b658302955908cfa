using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class LicenceNameParserTests
{
    // The licence identifiers that Hugging Face offers, as of November 2026.
    private const string HuggingFaceIds =
        """
        apache-2.0 mit openrail bigscience-openrail-m creativeml-openrail-m bigscience-bloom-rail-1.0 bigcode-openrail-m
        afl-3.0 artistic-2.0 bsl-1.0 bsd bsd-2-clause bsd-3-clause bsd-3-clause-clear c-uda cc cc0-1.0 cc-by-2.0
        cc-by-2.5 cc-by-3.0 cc-by-4.0 cc-by-sa-3.0 cc-by-sa-4.0 cc-by-nc-2.0 cc-by-nc-3.0 cc-by-nc-4.0 cc-by-nd-4.0
        cc-by-nc-nd-3.0 cc-by-nc-nd-4.0 cc-by-nc-sa-2.0 cc-by-nc-sa-3.0 cc-by-nc-sa-4.0 cdla-sharing-1.0
        cdla-permissive-1.0 cdla-permissive-2.0 wtfpl ecl-2.0 epl-1.0 epl-2.0 etalab-2.0 eupl-1.1 eupl-1.2 agpl-3.0
        gfdl gpl gpl-2.0 gpl-3.0 lgpl lgpl-2.1 lgpl-3.0 isc h-research intel-research lppl-1.3c ms-pl apple-ascl
        apple-amlr mpl-2.0 odc-by odbl openmdw-1.0 openmdw-1.1 openrail++ osl-3.0 postgresql ofl-1.1 ncsa unlicense
        zlib pddl lgpl-lr deepfloyd-if-license fair-noncommercial-research-license llama2 llama3 llama3.1 llama3.2
        llama3.3 llama4 grok2-community gemma unknown other
        """;

    [Fact]
    public void Parse_EveryHuggingFaceId_MapsToDistinctValidLicence()
    {
        var parsed = HuggingFaceIds.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
            .ToDictionary(id => id, id => LicenceNameParser.Parse(id).Licence);
        Assert.DoesNotContain(null, parsed.Values);
        // No two identifiers map to the same licence.
        Assert.Equal(parsed.Count, parsed.Values.Distinct(StringComparer.OrdinalIgnoreCase).Count());
        Assert.All(parsed.Values, licence => Assert.Equal(licence, SpdxLicenceValidator.Check(licence!).Licence));
    }

    [Theory]
    [InlineData("Apache 2.0", "Apache-2.0")]
    [InlineData("Apache License, Version 2.0", "Apache-2.0")]
    [InlineData("apache2", "Apache-2.0")]
    [InlineData("MIT License", "MIT")]
    [InlineData("The MIT License (MIT)", "MIT")]
    [InlineData("CC BY-NC 4.0", "CC-BY-NC-4.0")]
    [InlineData("CC-BY-NC 4.0 International", "CC-BY-NC-4.0")]
    [InlineData("Creative Commons Attribution-NonCommercial-ShareAlike 4.0", "CC-BY-NC-SA-4.0")]
    [InlineData("CC0", "CC0-1.0")]
    [InlineData("GPLv3", "GPL-3.0")]
    [InlineData("GNU General Public License v3.0", "GPL-3.0")]
    [InlineData("GPLv3+", "GPL-3.0-or-later")]
    [InlineData("GPL-3 or later", "GPL-3.0-or-later")]
    [InlineData("AGPL v3", "AGPL-3.0")]
    [InlineData("Mozilla Public License 2.0", "MPL-2.0")]
    [InlineData("BSD 3-Clause", "BSD-3-Clause")]
    [InlineData("New BSD License", "BSD-3-Clause")]
    [InlineData("llama3", "LicenseRef-llama3")]
    [InlineData("Llama 3.1 Community License Agreement", "LicenseRef-llama3.1")]
    [InlineData("Gemma Terms of Use", "LicenseRef-gemma")]
    [InlineData("CreativeML Open RAIL++-M", "LicenseRef-openrail-plus-plus")]
    [InlineData("ASL 2.0", "Apache-2.0")]
    [InlineData("BSD 2-Clause \"Simplified\" License", "BSD-2-Clause")]
    [InlineData("SIL Open Font License 1.1", "OFL-1.1")]
    [InlineData("Stability AI Community License", "LicenseRef-stabilityai-community")]
    [InlineData("MIT and Apache 2.0", "MIT AND Apache-2.0")]
    [InlineData("Apache 2.0 with LLVM exception", "Apache-2.0 WITH LLVM-exception")]
    [InlineData("https://creativecommons.org/licenses/by-nc/4.0/", "CC-BY-NC-4.0")]
    [InlineData("https://www.apache.org/licenses/LICENSE-2.0", "Apache-2.0")]
    [InlineData("https://opensource.org/licenses/MIT", "MIT")]
    public void Parse_CommonSpelling_IsAccepted(string text, string expected) =>
        Assert.Equal(expected, LicenceNameParser.Parse(text).Licence);

    [Theory]
    [InlineData("cc-by-nc", "CC-BY-NC-4.0")]
    [InlineData("MTI", "MIT")]
    [InlineData("Apahce 2.0", "Apache-2.0")]
    public void Parse_NearMiss_SuggestsIntendedLicence(string text, string expected)
    {
        var result = LicenceNameParser.Parse(text);
        Assert.Null(result.Licence);
        Assert.Equal(expected, result.Suggestions[0]);
        Assert.Contains(expected, result.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("llama5")]
    [InlineData("GPLv9")]
    [InlineData("my own terms")]
    [InlineData("none")]
    [InlineData("non-commercial")]
    [InlineData("LICENSE")]
    [InlineData("All rights reserved")]
    public void Parse_UnknownVersionOrName_SuggestsNothing(string text)
    {
        var result = LicenceNameParser.Parse(text);
        Assert.Null(result.Licence);
        Assert.Empty(result.Suggestions);
        Assert.Contains("LicenseRef-NAME", result.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("other", "tongyi-qianwen", "LicenseRef-tongyi-qianwen")]
    [InlineData("other", "Acme Model License_v2", "LicenseRef-Acme-Model-License-v2")]
    [InlineData("other", "apache-2.0", "Apache-2.0")]
    [InlineData("other", "", "LicenseRef-other")]
    [InlineData("apache-2.0", "ignored", "Apache-2.0")]
    public void ParseCard_OtherWithName_UsesName(string licence, string name, string expected) =>
        Assert.Equal(expected, LicenceNameParser.ParseCard([licence], name).Licence);

    [Fact]
    public void ParseCard_SeveralLicences_AreJoinedWithAnd() =>
        Assert.Equal("MIT AND Apache-2.0", LicenceNameParser.ParseCard(["mit", "apache-2.0", "MIT"], "").Licence);
}
