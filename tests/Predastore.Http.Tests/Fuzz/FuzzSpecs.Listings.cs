using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Remotes;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>The listings that an old store sends to a move.</summary>
public sealed partial class FuzzSpecs
{
    [Fact]
    public void Listing_should_give_sound_versions_or_be_refused() => Fuzz(
        Inputs(RemoteListingSpecs.Page,
            ["<ListBucketResult>", "</ListBucketResult>", "<Contents>", "</Contents>", "<Key>", "&#xD800;"]),
        input => input.Length,
        input =>
        {
            IReadOnlyList<ListedVersion> versions;
            try
            {
                versions = RemoteListingSpecs.Read(input).Versions;
            }
            catch (InvalidDataException error)
            {
                throw S3Error.InvalidArgument.Because(error.Message);
            }

            string[] keys = [.. versions.Select(version => Convert.ToHexString(Encoding.UTF8.GetBytes(version.Key)))];
            Assert.Equal(keys.Order(StringComparer.Ordinal), keys);
            Assert.All(versions, version => Assert.True(
                version is { Key.Length: > 0, Id.Length: > 0, Size: <= long.MaxValue, ModifiedMs: >= 0 }
                && version.Equals(ListedVersion.Parser.ParseFrom(Google.Protobuf.MessageExtensions.ToByteArray(version)))));
        });
}
