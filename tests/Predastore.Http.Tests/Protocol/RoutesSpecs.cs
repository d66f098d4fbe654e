using Microsoft.AspNetCore.Http;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;

namespace Predastore.Http.Tests.Protocol;

public sealed class RoutesSpecs
{
    [Theory]
    [InlineData("GET", "/", "ListBuckets")]
    [InlineData("PUT", "/b/k", "PutObject")]
    [InlineData("PUT", "/b/k?acl", "PutObjectAcl")]
    [InlineData("PUT", "/b/k?tagging", "PutObjectTagging")]
    [InlineData("DELETE", "/b/k?tagging", "DeleteObjectTagging")]
    [InlineData("DELETE", "/b?cors", "DeleteBucketCors")]
    [InlineData("DELETE", "/b?analytics&id=x", "BucketSubresource")]
    [InlineData("PUT", "/b?inventory", "BucketSubresource")]
    [InlineData("PUT", "/b/k?x-id=PutObject&X-Amz-Expires=1&x-user=me", "PutObject")]
    [InlineData("GET", "/b/k?download", "GetObject")]
    [InlineData("GET", "/b/k?annotation&annotationName=a", "ObjectSubresource")]
    [InlineData("OPTIONS", "/b/k?partNumber=1&uploadId=x", "Preflight")]
    [InlineData("PUT", "/b/k?retention", "PutObjectRetention")]
    [InlineData("GET", "/b?list-type=2", "ListObjectsV2")]
    [InlineData("GET", "/b?uploads", "ListMultipartUploads")]
    [InlineData("PUT", "/b/k?partNumber=1&uploadId=x", "UploadPart")]
    [InlineData("GET", "/b/k?x-id=GetObject&versionId=1", "GetObject")]
    public void Target_should_find_its_own_operation(string method, string target, string operation)
        => Assert.Equal(operation, Find(method, target, []).Name);

    [Fact]
    public void Copy_source_should_make_a_copy()
        => Assert.Equal(S3Operation.CopyObject, Find("PUT", "/b/k", new HeaderDictionary { [Routes.CopySource] = "b/x" }).Operation);

    [Theory]
    [InlineData("PUT", "/b/k?policy")]
    [InlineData("DELETE", "/b/k?lifecycle")]
    [InlineData("PUT", "/b/k?versioning")]
    [InlineData("DELETE", "/b?retention")]
    [InlineData("PUT", "/b?legal-hold")]
    public void Subresource_of_another_scope_should_be_refused(string method, string target)
        => Assert.Equal("MethodNotAllowed", Assert.Throws<S3Exception>(() => Find(method, target, [])).Error.Code);

    /// <summary>A name that S3 may give a meaning tomorrow must not be left out of a change today.</summary>
    [Theory]
    [InlineData("PUT", "/b?someFutureThing")]
    [InlineData("DELETE", "/b?someFutureThing=")]
    [InlineData("PUT", "/b/k?someFutureThing=1")]
    [InlineData("PUT", "/b/k?acl&someFutureThing")]
    [InlineData("POST", "/b/k?uploads&someFutureThing")]
    [InlineData("POST", "/b?delete&someFutureThing")]
    [InlineData("DELETE", "/b/k?versionId=1&annotationName=a")]
    [InlineData("DELETE", "/b/k?partNumber=1")]
    [InlineData("PUT", "/b/k?AWSAccessKeyI=a&Expires=1")]
    public void Change_with_an_unknown_name_should_be_refused(string method, string target)
        => Assert.Equal("NotImplemented", Assert.Throws<S3Exception>(() => Find(method, target, [])).Error.Code);

    /// <summary>Programs name a sub-resource without a value; everything else behind a question mark may be there for a cache or a log.</summary>
    [Theory]
    [InlineData("/b/k?someFutureThing", "NotImplemented")]
    [InlineData("/b?someFutureThing=", "NotImplemented")]
    [InlineData("/b/k?v=2", "")]
    [InlineData("/b/k?1772323199", "")]
    [InlineData("/b/k?response-expires=&versionId=1", "")]
    [InlineData("/b?list-type=2&prefix=&delimiter=&start-after=&continuation-token=", "")]
    public void Program_should_not_read_another_document_than_it_asked_for(string target, string code)
    {
        var headers = new HeaderDictionary { ["Authorization"] = "AWS4-HMAC-SHA256 ..." };
        string found = "";
        try
        {
            Find("GET", target, headers);
        }
        catch (S3Exception refused)
        {
            found = refused.Error.Code;
        }

        Assert.Equal(code, found);
    }

    [Fact]
    public void Upload_to_a_version_should_be_refused()
        => Assert.Equal("InvalidArgument", Assert.Throws<S3Exception>(() => Find("PUT", "/b/k?versionId=1", [])).Error.Code);

    private static Route Find(string method, string target, HeaderDictionary headers)
    {
        RawTarget raw = RawTarget.Parse(target);
        return Routes.Find(method, ResourceName.From(raw, "127.0.0.1:8443", []), raw, headers);
    }
}
