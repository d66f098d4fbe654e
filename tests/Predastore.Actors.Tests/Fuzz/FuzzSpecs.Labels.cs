using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication.S3;
using static Predastore.Testing.ByteFuzz;

namespace Predastore.Actors.Tests.Fuzz;

/// <summary>The label of a copy in a foreign store. Anybody who may write there can make one up.</summary>
public sealed partial class FuzzSpecs
{
    [Fact]
    public Task Foreign_label_should_name_a_version_or_be_passed_over()
    {
        const string Source = "0123456789ab";
        Pair[] valid = ReplicaLabel.EntriesFor(new VersionRow { Position = Stamp.At(77), IsNull = true }, Source, LabelForm.Full);
        string lines = string.Join('\n', valid.Select(pair => $"{pair.Name}:{pair.Value}"));
        return FuzzAsync(Encoding.Latin1.GetBytes(lines), bytes =>
        {
            IEnumerable<Pair> pairs = Encoding.Latin1.GetString(bytes).Split('\n').Select(line => line.Split(':', 2))
                .Select(line => new Pair { Name = line[0], Value = line[^1] });
            var copy = new VersionRow { Attributes = new Attributes { UserMetadata = { pairs } } };
            if (ReplicaLabel.Of(copy) is not { } label)
                return Task.FromResult(false);

            (copy.Position, copy.IsNull) = (label.Stamp, label.IsNull);
            foreach (LabelForm form in Enum.GetValues<LabelForm>())
            {
                var attributes = new Attributes { UserMetadata = { ReplicaLabel.EntriesFor(copy, Source, form) } };
                ReplicaLabel next = ReplicaLabel.Of(new VersionRow { Attributes = attributes })!;
                Assert.Equal((label.Stamp, label.IsNull, Source), (next.Stamp, next.IsNull, next.Source));
                Assert.Equal((false, form != LabelForm.WithoutId), (next.IsOfOtherKey(""), next.IsOfOtherKey("/")));
            }

            return Task.FromResult(true);
        });
    }
}
