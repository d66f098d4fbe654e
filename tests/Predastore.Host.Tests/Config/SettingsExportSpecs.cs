using Predastore.Host.Config;

namespace Predastore.Host.Tests.Config;

public sealed class SettingsExportSpecs
{
    private const string Store = "one";

    private static readonly string[] Keys = ["port", "buckets", "token"];

    // The model has a value for each key, of which 0 stands for a missing one.
    [Fact]
    public void File_should_be_stale_exactly_if_it_would_change_what_has_changed_since_its_export()
    {
        var random = new Random(1);
        for (int round = 0; round < 500; round++)
        {
            (int[] exported, int[] stored, int[] edited) = (Draw(), Draw(), Draw());
            string comment = string.Join('\n', SettingsExport.Of(TomlOf(exported), Store).Split('\n')[..2]);
            string file = $"{comment}\n{TomlOf(edited)}".ReplaceLineEndings(round % 2 == 0 ? "\n" : "\r\n");
            var now = SettingTables.Parse(TomlOf(stored), "stored");

            Assert.Equal(
                Keys.Where((_, at) => stored[at] != exported[at] && stored[at] != edited[at])
                    .Select(key => $"[metrics] {key}").Order(),
                SettingsExport.Conflicts(file, now, Store).Order());
            Assert.Empty(SettingsExport.Conflicts(file, now, "another store"));
            Assert.Empty(SettingsExport.Conflicts(TomlOf(edited), now, Store));
            Assert.Equal(TomlOf(edited), SettingsExport.Strip(file).ReplaceLineEndings("\n"));
        }

        int[] Draw() => random.GetItems<int>([0, 1, 2], Keys.Length);

        static string TomlOf(int[] values)
            => $"[metrics]\n{string.Concat(Keys.Select((key, at) => values[at] == 0 ? "" : $"{key} = {values[at]}\n"))}";
    }

    [Fact]
    public void Export_should_have_one_comment_even_if_an_older_program_has_stored_one()
    {
        string export = SettingsExport.Of("[s3] # mine\n", Store);

        Assert.Equal(export, SettingsExport.Of(export, Store));
    }
}
