using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Remotes;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Tests.Remotes;

public sealed class RemoteRowsSpecs
{
    private static readonly MasterKeys Masters = new(new MasterKey(new byte[MasterKey.SizeBytes]));
    private static readonly RemoteChange Sound = new("old", "https://Store.test:443/", "key", "the secret");

    [Fact]
    public void Row_should_hold_the_secret_only_wrapped()
    {
        RemoteRow row = RemoteRows.Read(Sound, Masters);
        Assert.Equal(("https://store.test", "us-east-1"), (row.Address, row.Region));
        Assert.Equal(-1, row.Secret.Span.IndexOf("the secret"u8));
        Assert.Equal("the secret", Encoding.UTF8.GetString(Masters.Unwrap(KeyPurpose.StoredSecret, row.Secret.Span)));
    }

    [Theory]
    [InlineData("http://store.test", "--plain-http")]
    [InlineData("https://key:password@store.test", "without a user")]
    [InlineData("https://store.test/bucket", "or a bucket")]
    [InlineData("store.test:9000", "https://HOST")]
    public void Bad_address_should_be_refused_and_not_be_repeated(string address, string words)
    {
        string message = Assert.Throws<AdminException>(() => RemoteRows.Read(Sound with { Address = address }, Masters)).Message;
        Assert.Contains(words, message, StringComparison.Ordinal);
        Assert.DoesNotContain("store.test", message, StringComparison.Ordinal);
    }
}
