//! Requests to the HTTP API of a cluster's agents. Each fails unless the status is a success, with the body in the error.

use anyhow::ensure;
use reqwest::{RequestBuilder, Response};
use serde_json::Value;

use super::Cluster;

impl Cluster {
    /// The client of the methods below, for requests whose status or headers matter.
    pub fn client(&self) -> &reqwest::Client {
        &self.http
    }

    /// Sends a GET and returns the JSON response.
    ///
    /// # Errors
    /// If the request fails.
    pub async fn get(&self, number: usize, path: &str) -> anyhow::Result<Value> {
        Ok(self.get_with_index(number, path).await?.0)
    }

    /// Like `get`, with the index of the answer if it has one.
    pub(super) async fn get_with_index(
        &self,
        number: usize,
        path: &str,
    ) -> anyhow::Result<(Value, Option<u64>)> {
        let answer = self.http.get(format!("{}{path}", self.address(number))).send().await?;
        let index = answer.headers().get("x-nomad-index").and_then(|index| index.to_str().ok()?.parse().ok());
        Ok((serde_json::from_str(&text_of(answer).await?)?, index))
    }

    /// Sends a PUT with a JSON body.
    ///
    /// # Errors
    /// If the request fails.
    pub async fn put(&self, number: usize, path: &str, body: &Value) -> anyhow::Result<Value> {
        write(self.http.put(format!("{}{path}", self.address(number))).json(body)).await
    }

    /// Sends a POST with a JSON body.
    ///
    /// # Errors
    /// If the request fails.
    pub async fn post(&self, number: usize, path: &str, body: &Value) -> anyhow::Result<Value> {
        write(self.http.post(format!("{}{path}", self.address(number))).json(body)).await
    }

    /// Sends a DELETE.
    ///
    /// # Errors
    /// If the request fails.
    pub async fn delete(&self, number: usize, path: &str) -> anyhow::Result<Value> {
        write(self.http.delete(format!("{}{path}", self.address(number)))).await
    }
}

/// Some writes have an empty answer, which becomes null.
async fn write(request: RequestBuilder) -> anyhow::Result<Value> {
    let text = text_of(request.send().await?).await?;
    Ok(if text.is_empty() { Value::Null } else { serde_json::from_str(&text)? })
}

async fn text_of(answer: Response) -> anyhow::Result<String> {
    let (status, text) = (answer.status(), answer.text().await?);
    ensure!(status.is_success(), "{status}: {text}");
    Ok(text)
}
