using Predastore.Testing;

namespace Predastore.Host.Tests.Starts;

/// <summary>
/// Command lines, variables and files must keep giving the same node or the same error. Each transcript in this directory is a
/// list of cases: the steps of <see cref="StartScene"/>, and then the indented outcome. The first case shows its whole outcome,
/// and the others what differs from it. With <c>WRITE_STARTS=1</c> the test rewrites the outcomes.
/// </summary>
[Trait("Tier", "Full")]
public sealed class RecordedStartSpecs
{
    public static TheoryData<string> Transcripts => [.. new DirectoryInfo(Folder).GetFiles("*.txt").Select(file => file.Name)];

    private static string Folder => Path.Combine(Checkout.Root, "tests", "Predastore.Host.Tests", "Starts");

    [Theory]
    [MemberData(nameof(Transcripts))]
    public async Task Input_should_give_the_recorded_outcome(string name)
    {
        string path = Path.Combine(Folder, name);
        string[] recorded = (await File.ReadAllTextAsync(path)).TrimEnd().Split("\n\n");
        List<string> found = [];
        string[]? first = null;
        foreach (string text in recorded)
        {
            string[] steps = [.. text.Split('\n').Where(line => line[0] != ' ')];
            using var scene = new StartScene();
            string[] outcome = await scene.PlayAsync(steps.Where(line => line[0] != '#'));
            IEnumerable<string> shown = first is null || outcome[0] != "started" ? outcome : Difference(first, outcome);
            found.Add(string.Join('\n', steps.Concat(shown.Select(line => $"  {line}".TrimEnd()))));
            first ??= outcome;
        }

        if (Environment.GetEnvironmentVariable("WRITE_STARTS") is not null)
            await File.WriteAllTextAsync(path, string.Join("\n\n", found) + "\n");
        Assert.True(found.Count > 5);
        Assert.All(recorded.Zip(found), pair => Assert.True(pair.First == pair.Second, $"Now it gives:\n{pair.Second}"));
    }

    private static IEnumerable<string> Difference(string[] first, string[] outcome)
    {
        string[] added = [.. outcome.Except(first)];
        string[] gone = [.. first.Except(outcome).Select(NameOf).Except(added.Select(NameOf))];
        return added.Concat(gone is [] ? [] : [$"without {string.Join(", ", gone)}"]).DefaultIfEmpty("no difference");

        static string NameOf(string line) => line.Split(" = ")[0];
    }
}
