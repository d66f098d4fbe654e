using System.Text;
using Predastore.Host.Client.Profiles;
using Predastore.Host.Config;
using Predastore.Shards;
using static Predastore.Testing.ByteFuzz;

namespace Predastore.Host.Tests.Fuzz;

/// <content>The settings files of MinIO and of the AWS tools.</content>
public sealed partial class FuzzSpecs
{
    [Fact]
    public Task Environment_file_should_give_its_own_values_or_name_a_line()
        => FuzzSettingsAsync(
            "# comment\nA=1\nexport B=\"two words\"\nC=\"two \\\nlines\"\n",
            text => EnvironmentFile.Parse(text).ToDictionary(pair => pair.Key, pair => pair.Value.Value));

    [Fact]
    public Task Aws_profile_should_give_its_own_values_or_name_a_line()
        => FuzzSettingsAsync(
            "[profile a]\nregion = eu\ns3 =\n  endpoint_url = x\n", text => AwsProfiles.Parse(text, "profile a"));

    private static Task FuzzSettingsAsync(string valid, Func<string, Dictionary<string, string>> parse)
        => FuzzAsync(Encoding.UTF8.GetBytes(valid), bytes =>
        {
            string text = Encoding.UTF8.GetString(bytes);
            try
            {
                string joined = text.Replace("\r\n", "\n", StringComparison.Ordinal)
                    .Replace("\\\n", "", StringComparison.Ordinal);
                Assert.All(parse(text).Values, value => Assert.Contains(value, $"{text}\n{joined}", StringComparison.Ordinal));
                return Task.FromResult(true);
            }
            catch (TextFileException refused)
            {
                Assert.InRange(refused.Line, 1, text.Split('\n').Length);
                return Task.FromResult(false);
            }
        });
}
