using System.Text.RegularExpressions;
using Predastore.Testing;
using Xunit;

namespace Predastore.Host.Tests;

/// <summary>The README of each project lists its directories as layers, and a directory uses only those below it.</summary>
public sealed partial class FloorSpecs
{
    [Theory]
    [InlineData("Shards")]
    [InlineData("Actors")]
    [InlineData("Http")]
    [InlineData("Host")]
    public void Folder_should_use_no_floor_above_it(string name)
    {
        var project = new Project(name);
        IEnumerable<string> folders = new DirectoryInfo(project.Root).EnumerateDirectories().Select(folder => folder.Name);
        Assert.Equal(project.Floors.Order(), folders.Except(["bin", "obj"]).Order());

        IEnumerable<string> upward =
            from folder in project.Floors
            from file in project.Sources(folder)
            from line in File.ReadLines(file)
            where project.LeadsUp(folder, line)
            select $"{Path.GetRelativePath(project.Root, file)}: {line}";
        Assert.False(upward.Any(), $"These lines use a higher layer of Predastore.{name}/README.md. Move the shared part down, "
            + $"or pass it in.\n{string.Join('\n', upward)}");
    }

    // Every folder sees the types beside the project file without naming a folder.
    [Theory]
    [InlineData("Shards")]
    [InlineData("Actors")]
    [InlineData("Http")]
    [InlineData("Host")]
    public void File_outside_the_floors_should_use_none(string name)
    {
        var project = new Project(name);
        IEnumerable<string> files = Directory.EnumerateFiles(project.Root, "*.cs").Where(f => Path.GetFileName(f) != "Program.cs");
        Assert.DoesNotContain(files.SelectMany(File.ReadLines), line => project.LeadsUp(null, line));
    }

    [Theory]
    [InlineData("using Predastore.Actors.Stores;", true)]
    [InlineData("using static Predastore.Actors.Metadata.Storage.KeySchema;", true)]
    [InlineData("using Node = Predastore.Actors.Nodes.ClusterNode;", true)]
    [InlineData("import \"Metadata/metadata.proto\";", true)]
    [InlineData("Nodes.ClusterNode node = null;", true)]
    [InlineData("int count = Nodes.Count;", false)]
    [InlineData("using Predastore.Actors.Raft.Core;", false)]
    [InlineData("using Predastore.Actors.Remoting;", false)]
    public void Line_should_be_judged_by_the_folder_that_it_names(string line, bool up)
        => Assert.Equal(up, new Project("Actors").LeadsUp("Raft", line));

    [GeneratedRegex(@"^\| `(\w+)` \|")]
    private static partial Regex FloorRow();

    [GeneratedRegex("""(?<![\w.])(?:Predastore\.)?(\w+)\.(\w+)|^import "(\w+)/""")]
    private static partial Regex Name();

    private sealed class Project
    {
        private readonly string _name;
        private readonly HashSet<string> _types;

        public Project(string name)
        {
            (_name, Root) = (name, Path.Combine(Checkout.Root, $"Predastore.{name}"));
            Floors = [.. File.ReadLines(Path.Combine(Root, "README.md")).SkipWhile(line => line != "|---|---|").Skip(1)
                .TakeWhile(line => line.Length > 0).Select(line => FloorRow().Match(line).Groups[1].Value)];
            _types = [.. Floors.SelectMany(Sources, (floor, file) => $"{floor}.{Path.GetFileName(file).Split('.')[0]}")];
        }

        public string Root { get; }

        /// <summary>From the top.</summary>
        public string[] Floors { get; }

        public IEnumerable<string> Sources(string floor)
            => Directory.EnumerateFiles(Path.Combine(Root, floor), "*", SearchOption.AllDirectories)
                .Where(file => Path.GetExtension(file) is ".cs" or ".proto");

        public bool LeadsUp(string? floor, string line)
            => Name().Matches(line).Select(FolderOf).Intersect(Floors.TakeWhile(above => above != floor)).Any();

        // A folder is named after its project, in an import, or before one of its types.
        private string FolderOf(Match name) => name.Groups[1].Value == _name ? name.Groups[2].Value
            : _types.Contains(name.Value) ? name.Groups[1].Value
            : name.Groups[3].Value;
    }
}
